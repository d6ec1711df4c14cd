# The passwords, a NATS server and the collector, for your own Compose file. See docs/guides/compose.md
#
#   include: [logbraid/deploy/compose/pipeline.yml]
#
# Compose 1.29 has no include. It takes this as a second file, and then resolves its paths from the directory of the first.
# PATH_TO_LOGBRAID is for that case only. Compose's issue tracker reports faults of extends in 2.19.1 and 2.24.
#
# Outside Docker, a Python script beside the directory logbraid imports that directory instead of the module, unless
# the module is installed or the script runs under "logbraid run" or "logbraid exec".

services:
  passwords:
    extends: {file: "${PATH_TO_LOGBRAID:-../..}/deploy/compose/services.yml", service: passwords}

  nats:
    extends: {file: "${PATH_TO_LOGBRAID:-../..}/deploy/compose/services.yml", service: nats}
    depends_on:
      passwords: {condition: service_completed_successfully}

  collector:
    extends: {file: "${PATH_TO_LOGBRAID:-../..}/deploy/compose/services.yml", service: collector}
    depends_on:
      nats: {condition: service_healthy}

volumes:
  nats:
  logs:
  buffer:
  password-collector:
  password-analyst:
  password-operator:
  password-worker:
  password-w1:
  password-otlp:
