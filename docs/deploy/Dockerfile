# A router, and ctl. Build it in a checkout:
#   docker build -f docs/deploy/Dockerfile -t conveyor .
FROM denoland/deno:2.9.6

# `cutover` runs pg_dump, which must not be older than the servers.
RUN apt-get update \
  && apt-get install --yes --no-install-recommends postgresql-client \
  && rm -rf /var/lib/apt/lists/*

WORKDIR /app
COPY deno.json deno.lock package.json mod.ts server.ts ./
COPY clients clients
COPY lib lib
COPY proto proto
# With the libraries of all connectors, so that a container downloads nothing.
RUN deno run -A lib/pack/deno.ts cache --quiet --frozen \
  && install --directory --owner=deno --group=deno /data

USER deno
VOLUME /data
EXPOSE 50051 50052 9464

# Each setting has a variable: CONVEYOR_NODE_ID, CONVEYOR_PEERS, …
ENV CONVEYOR_DATA_DIR=/data

# The image has no curl.
HEALTHCHECK --start-period=60s --start-interval=1s \
  CMD ["deno", "eval", "Deno.exit((await fetch('http://127.0.0.1:9464/readyz')).ok ? 0 : 1)"]

# The entry point of the base image runs Deno with these arguments. Only functions and cutover need --allow-run,
# and only cutover writes to /tmp.
CMD ["run", "--allow-env", "--allow-net", "--allow-read", "--allow-run=deno,pg_dump", "--allow-sys", "--allow-write=/data,/tmp", "server.ts"]
