/** Loads the driver of a connector, and with it the connector's library. Only Workers do this. */
import type { SinkDriver, SourceDriver } from "../hosted/contract.ts";

type Loaders<Driver> = {
  readonly [name: string]: () => Promise<{ readonly driver: Driver }>;
};

export const sourceDrivers: Loaders<SourceDriver<unknown>> = {
  generate: () => import("./generate/source.ts"),
  nats: withLibrary("./nats/source.ts"),
  redis: withLibrary("./redis/source.ts"),
  kafka: withLibrary("./kafka/source.ts"),
  postgres: withLibrary("./postgres/source.ts"),
};

export const sinkDrivers: Loaders<SinkDriver<unknown>> = {
  kafka: withLibrary("./kafka/sink.ts"),
  log: () => import("./log/sink.ts"),
  nats: withLibrary("./nats/sink.ts"),
  postgres: withLibrary("./postgres/sink.ts"),
  redis: withLibrary("./redis/sink.ts"),
};

/**
 * Loads a driver that imports an npm package. Deno downloads all that it finds behind a literal
 * `import()`, so every user would get every library.
 */
function withLibrary<Driver>(path: string): Loaders<Driver>[string] {
  return () => import(path);
}
