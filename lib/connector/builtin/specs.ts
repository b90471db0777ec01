/** The connectors that come with the package, by name. `drivers.ts` has the same names. */
import type { Role, Spec } from "../contract.ts";
import { clickHouseSink } from "./clickhouse/definition.ts";
import { elasticsearchSink } from "./elasticsearch/definition.ts";
import { fileSink, fileSource } from "./file/definition.ts";
import { generateSource } from "./generate/definition.ts";
import { httpSink, httpSource } from "./http/definition.ts";
import { bufferReader, bufferWriter } from "./jetstream/definition.ts";
import { kafkaSink, kafkaSource } from "./kafka/definition.ts";
import { logSink } from "./log/definition.ts";
import { natsSink, natsSource } from "./nats/definition.ts";
import { otlpSink, otlpSource } from "./otlp/definition.ts";
import { postgresSink, postgresSource } from "./postgres/definition.ts";
import { redisSink, redisSource } from "./redis/definition.ts";
import { s3Sink, s3Source } from "./s3/definition.ts";
import { stdoutSink } from "./stdout/definition.ts";

export const specs: {
  readonly [name: string]: { readonly [role in Role]?: Spec };
} = {
  clickhouse: { sink: clickHouseSink },
  elasticsearch: { sink: elasticsearchSink },
  file: { source: fileSource, sink: fileSink },
  generate: { source: generateSource },
  http: { source: httpSource, sink: httpSink },
  jetstream: { source: bufferReader, sink: bufferWriter },
  kafka: { source: kafkaSource, sink: kafkaSink },
  log: { sink: logSink },
  nats: { source: natsSource, sink: natsSink },
  opensearch: { sink: elasticsearchSink },
  otlp: { source: otlpSource, sink: otlpSink },
  postgres: { source: postgresSource, sink: postgresSink },
  redis: { source: redisSource, sink: redisSink },
  s3: { source: s3Source, sink: s3Sink },
  stdout: { sink: stdoutSink },
};
