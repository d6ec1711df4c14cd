"""The settings and URLs of a Django project. Django applies LOGGING after shop has called setup_logging."""
from django.http import HttpResponse
from django.urls import re_path

import shop

SECRET_KEY = "test"
ALLOWED_HOSTS = ["127.0.0.1"]
ROOT_URLCONF = __name__
LOGGING = {
    "version": 1,
    "disable_existing_loggers": False,
    "handlers": {"own": {"()": lambda: shop.handler}},
    "root": {"handlers": ["own"], "level": "INFO"},
}

urlpatterns = [re_path("", lambda request: HttpResponse(shop.serve(request.path)))]
