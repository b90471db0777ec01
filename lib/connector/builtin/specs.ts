/** The connectors that come with the package, by name. `drivers.ts` has the same names. */
import type { Role, Spec } from "../hosted/contract.ts";
import { generateSource } from "./generate/spec.ts";
import { kafkaSink, kafkaSource } from "./kafka/spec.ts";
import { logSink } from "./log/spec.ts";
import { natsSink, natsSource } from "./nats/spec.ts";
import { postgresSink, postgresSource } from "./postgres/spec.ts";
import { redisSink, redisSource } from "./redis/spec.ts";

export const specs: {
  readonly [name: string]: { readonly [role in Role]?: Spec };
} = {
  generate: { source: generateSource },
  kafka: { source: kafkaSource, sink: kafkaSink },
  log: { sink: logSink },
  nats: { source: natsSource, sink: natsSink },
  postgres: { source: postgresSource, sink: postgresSink },
  redis: { source: redisSource, sink: redisSink },
};
