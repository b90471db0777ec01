/** Loads the driver of a connector, and with it the connector's library. Only Workers do this. */
import type { Driver } from "../contract.ts";

type Loaders<Driver> = {
  readonly [name: string]: () => Promise<{ readonly driver: Driver }>;
};

export const sourceDrivers: Loaders<Driver<unknown, unknown>> = {
  file: () => import("./file/source.ts"),
  generate: () => import("./generate/source.ts"),
  http: () => import("./http/source.ts"),
  jetstream: withLibrary("./jetstream/source.ts"),
  kafka: withLibrary("./kafka/source.ts"),
  nats: withLibrary("./nats/source.ts"),
  otlp: () => import("./otlp/source.ts"),
  postgres: withLibrary("./postgres/source.ts"),
  redis: withLibrary("./redis/source.ts"),
  s3: withLibrary("./s3/source.ts"),
};

export const sinkDrivers: Loaders<Driver<unknown, unknown>> = {
  clickhouse: () => import("./clickhouse/sink.ts"),
  elasticsearch: () => import("./elasticsearch/sink.ts"),
  file: () => import("./file/sink.ts"),
  http: () => import("./http/sink.ts"),
  jetstream: withLibrary("./jetstream/sink.ts"),
  kafka: withLibrary("./kafka/sink.ts"),
  log: () => import("./log/sink.ts"),
  nats: withLibrary("./nats/sink.ts"),
  opensearch: () => import("./elasticsearch/sink.ts"),
  otlp: () => import("./otlp/sink.ts"),
  postgres: withLibrary("./postgres/sink.ts"),
  redis: withLibrary("./redis/sink.ts"),
  s3: withLibrary("./s3/sink.ts"),
  stdout: () => import("./stdout/sink.ts"),
};

/**
 * Loads a driver that imports an npm package. Deno downloads all that it finds behind a literal
 * `import()`, so every user would get every library.
 */
function withLibrary<Driver>(path: string): Loaders<Driver>[string] {
  return () => import(path);
}
