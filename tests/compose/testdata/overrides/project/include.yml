include: [../docker-compose.yml]
