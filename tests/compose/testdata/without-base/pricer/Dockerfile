FROM python:3.15-slim
COPY --from=logbraid/collector /usr/local/bin/logbraid /usr/local/bin/logbraid
COPY --from=logbraid/collector --chown=65532:65532 /var/lib/logbraid /var/lib/logbraid
COPY --chown=65532:65532 . /app
CMD ["python3", "/app/main.py"]
