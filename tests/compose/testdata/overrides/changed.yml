services:
  nats:
    ports: ["127.0.0.1:8222:8222"]
    environment: [GOMEMLIMIT=800MiB]
    build: {dockerfile: pricer/Dockerfile}
  collector:
    mem_limit: 1g
    env_file: [settings.env]
    environment: {LOGBRAID_HANDLERS: "console://stdout"}
    volumes: ["./logs:/var/log/logbraid"]
    logging: {driver: journald}
  worker:
    build: {context: pricer}
  pricer:
    extends: {file: deploy/compose/base.yml, service: worker}
    build: pricer
    depends_on: [collector]

volumes:
  nats: {name: stream}
