# A router, and the command `conveyor`. Build it in a checkout, with Docker or Buildah:
#   docker build -f docs/deploy/Dockerfile -t conveyor .
FROM docker.io/denoland/deno:2.9.11

# `cutover` runs pg_dump, which must not be older than the servers. If Debian lacks that version,
# its script adds PostgreSQL's own repository.
ARG POSTGRES=18
RUN install="apt-get install --yes --no-install-recommends" \
  && apt-get update \
  && $install ca-certificates postgresql-client-common \
  && { apt-get install --simulate postgresql-client-$POSTGRES >/dev/null 2>&1 \
    || /usr/share/postgresql-common/pgdg/apt.postgresql.org.sh -y; } \
  && $install postgresql-client-$POSTGRES \
  && rm -rf /var/lib/apt/lists/*

WORKDIR /app
COPY deno.json deno.lock package.json mod.ts server.ts ./
COPY clients clients
COPY lib lib
COPY proto proto
# With the libraries of all connectors, and the bundler for functions, which Deno fetches at its first
# use. So a container downloads nothing.
RUN deno run -A lib/pack/deno.ts cache --quiet --frozen \
  && deno bundle --quiet --no-config --no-lock data:text/javascript, \
  && printf '#!/bin/sh\nexec deno run --allow-all --config=/app/deno.json /app/clients/ctl/conveyor.ts "$@"\n' >/usr/local/bin/conveyor \
  && chmod 755 /usr/local/bin/conveyor \
  && install --directory --owner=deno --group=deno /data \
  && ln --symbolic /data/access access

# The user "deno". Kubernetes needs the number to see that it is not root.
USER 1993
VOLUME /data
EXPOSE 50051 50052 9464

# Each setting has a variable: CONVEYOR_PIPELINES, CONVEYOR_LOG_FORMAT, …
ENV CONVEYOR_DATA_DIR=/data
# A single router creates its tokens and certificates in an empty /data. The command finds them by the link above.
ENV CONVEYOR_GENERATE_ACCESS=true
ENV DENO_NO_UPDATE_CHECK=1
ENV DENO_V8_FLAGS=--max-semi-space-size=8,--no-incremental-marking-task,--concurrent-turbofan-max-threads=1

# The image has no curl. The port has TLS unless that is waived, and the check sends no secret.
HEALTHCHECK --start-period=60s --interval=5s \
  CMD ["deno", "eval", "--quiet", "--unsafely-ignore-certificate-errors=127.0.0.1", "const ask = (scheme) => fetch(scheme + '://127.0.0.1:9464/readyz'); Deno.exit((await ask('https').catch(() => ask('http'))).ok ? 0 : 1)"]

# The entry point of the base image runs Deno with these arguments. Only functions and cutover need --allow-run,
# and only cutover writes to /tmp.
CMD ["run", "--allow-env", "--allow-net", "--allow-read", "--allow-run=deno,pg_dump", "--allow-sys", "--allow-write=/data,/tmp", "server.ts"]
