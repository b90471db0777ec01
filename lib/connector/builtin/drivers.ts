/** Loads the driver of a connector, and with it the connector's library. Only Workers do this. */
import type { SinkDriver, SourceDriver } from "../hosted/contract.ts";

type Loaders<Driver> = {
  readonly [name: string]: () => Promise<{ readonly driver: Driver }>;
};

export const sourceDrivers: Loaders<SourceDriver<unknown>> = {
  generate: () => import("./generate/source.ts"),
  nats: () => import("./nats/source.ts"),
  redis: () => import("./redis/source.ts"),
  kafka: () => import("./kafka/source.ts"),
  postgres: () => import("./postgres/source.ts"),
};

export const sinkDrivers: Loaders<SinkDriver<unknown>> = {
  kafka: () => import("./kafka/sink.ts"),
  log: () => import("./log/sink.ts"),
  nats: () => import("./nats/sink.ts"),
  postgres: () => import("./postgres/sink.ts"),
  redis: () => import("./redis/sink.ts"),
};
