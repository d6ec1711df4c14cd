services:
  pricer:
    build: pricer
    depends_on:
      collector: {condition: service_healthy}
    user: "65532:65532" # owns the password and the buffers
    environment:
      LOGBRAID_NATS_URL: nats://nats:4222
      LOGBRAID_NATS_USER: worker
      LOGBRAID_NATS_PASSWORD_FILE: /run/secrets/password
      LOGBRAID_NATS_INBOX: _INBOX.worker
      LOGBRAID_APP: trials
      LOGBRAID_BUFFER_DIR: /var/lib/logbraid/buffer
    volumes:
      - buffer:/var/lib/logbraid
      - password-worker:/run/secrets:ro
