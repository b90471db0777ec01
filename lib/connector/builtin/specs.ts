/** The connectors that come with the package, by name. `drivers.ts` has the same names. */
import type { Role, Spec } from "../hosted/contract.ts";
import { clickHouseSink } from "./clickhouse/spec.ts";
import { elasticsearchSink } from "./elasticsearch/spec.ts";
import { fileSink, fileSource } from "./file/spec.ts";
import { generateSource } from "./generate/spec.ts";
import { httpSink, httpSource } from "./http/spec.ts";
import { bufferReader, bufferWriter } from "./jetstream/spec.ts";
import { kafkaSink, kafkaSource } from "./kafka/spec.ts";
import { logSink } from "./log/spec.ts";
import { natsSink, natsSource } from "./nats/spec.ts";
import { otlpSink, otlpSource } from "./otlp/spec.ts";
import { postgresSink, postgresSource } from "./postgres/spec.ts";
import { redisSink, redisSource } from "./redis/spec.ts";
import { s3Sink, s3Source } from "./s3/spec.ts";
import { stdoutSink } from "./stdout/spec.ts";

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
