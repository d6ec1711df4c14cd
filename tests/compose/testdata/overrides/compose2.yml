services:
  nats:
    ports: !reset []
  collector:
    ports: !override ["127.0.0.1:19464:9464"]
  second:
    extends: {file: docker-compose.yml, service: collector}
