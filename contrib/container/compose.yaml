# A cluster of three hosts, a container each.  See ddb-containers(7).
#
#   echo "DDB_IMAGE=ddb:$(ddb --version | cut -d ' ' -f 2)" >.env
#   echo "DDB_SECRET=$(openssl rand -hex 32)" >>.env
#   docker compose up --detach --wait
#   eval "$(docker compose exec -T a ddb env)"

name: ddb

x-host: &host
  image: ${DDB_IMAGE:?name the image, such as ddb:VERSION}
  environment:
    # Whoever has it can join the cluster, and then read all tables.
    DDB_SECRET: ${DDB_SECRET:?make one with openssl rand -hex 32, and keep it in .env}
  restart: unless-stopped
  stop_grace_period: 1m

services:
  a:
    <<: *host
    hostname: a
    # Founds a cluster only if b and c have none.  With an empty volume it joins theirs.
    command: init --foreground --addr a --zone a --via b,c --listen 0.0.0.0:8000
    volumes: ["a:/data"]
    ports: ["127.0.0.1:8000:8000"]
  b:
    <<: *host
    hostname: b
    command: join --foreground --addr b --zone b --via a,c --listen 0.0.0.0:8000
    volumes: ["b:/data"]
    ports: ["127.0.0.1:8001:8000"]
  c:
    <<: *host
    hostname: c
    command: join --foreground --addr c --zone c --via a,b --listen 0.0.0.0:8000
    volumes: ["c:/data"]
    ports: ["127.0.0.1:8002:8000"]

volumes:
  a:
  b:
  c:
