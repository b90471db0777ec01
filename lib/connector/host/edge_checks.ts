/**
 * Finds edges between two connectors that can never work. A condition or a stage between them can
 * make such a pair work, so only plain edges are refused.
 */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import type { FieldViolation } from "../../base/errors.ts";
import { extensionOf } from "../../formats/format.ts";
import { Faults } from "../../records/pipeline/faults.ts";
import { connectorOf } from "../../records/pipeline/hosted_settings.ts";
import { clickHouseSink } from "../builtin/clickhouse/definition.ts";
import { elasticsearchSink } from "../builtin/elasticsearch/definition.ts";
import { fileSink, sinkFormat } from "../builtin/file/definition.ts";
import { httpSink } from "../builtin/http/definition.ts";
import { kafkaSink, kafkaSource } from "../builtin/kafka/definition.ts";
import { otlpSource } from "../builtin/otlp/definition.ts";
import { redisSink, redisSource } from "../builtin/redis/definition.ts";
import { bucketUrl, s3Sink, s3Source } from "../builtin/s3/definition.ts";
import type { Spec } from "../definition.ts";
import { readOptions, specOf } from "./connector_options.ts";

/** Returns the options of a stage if it has this connector, and if they are valid. */
type OptionsAs = <Options>(spec: Spec<Options>) => Options | undefined;

export function edgeFaults(
  { stages, edges }: PipelineConfig,
): readonly FieldViolation[] {
  const optionsAt =
    (at: number): OptionsAs => <Options>(spec: Spec<Options>) => {
      const connector = stages[at] && connectorOf(stages[at]);
      // The list of connectors has copies of the specs, with `on_gap`.
      if (!connector || specOf(connector)?.load !== spec.load) return undefined;
      const faults = new Faults();
      const options = readOptions(connector, "", faults) as Options;
      return faults.none ? options : undefined;
    };
  return edges.flatMap(({ fromStage, toStage, condition }) => {
    if (condition) return [];
    const from = stages.findIndex(({ id }) => id === fromStage);
    const to = stages.findIndex(({ id }) => id === toStage);
    const fault = faultOf(optionsAt(from), optionsAt(to), `"${fromStage}"`);
    return fault
      ? { field: `stages[${to}].connector`, description: fault }
      : [];
  });
}

function faultOf(
  source: OptionsAs,
  sink: OptionsAs,
  name: string,
): string | undefined {
  if (source(otlpSource) && needsJson(sink)) {
    return `needs JSON, but the source ${name} gives OTLP requests as protobuf: put a transform between them, or use the sink "otlp"`;
  }
  const wayOut = wayOutOfLoop(source, sink);
  return wayOut &&
    `writes into its own source ${name}, so each record would come back without end: ${wayOut}`;
}

function needsJson(sink: OptionsAs): boolean {
  const file = sink(fileSink);
  const format = file
    ? sinkFormat(file)
    : (sink(s3Sink) ?? sink(httpSink))?.format;
  if (format) return format !== "raw" && format !== "text";
  const table = sink(clickHouseSink);
  return table ? !table.columns : sink(elasticsearchSink) !== undefined;
}

function wayOutOfLoop(source: OptionsAs, sink: OptionsAs): string | undefined {
  const read = source(s3Source), written = sink(s3Sink);
  if (
    read && written && bucketUrl(read) === bucketUrl(written) &&
    written.prefix.startsWith(read.prefix) &&
    extensionOf(written.format, written.gzip).endsWith(read.suffix)
  ) {
    return `give the source a "prefix" that "${written.prefix}" does not begin with`;
  }
  const consumer = source(kafkaSource), producer = sink(kafkaSink);
  if (
    consumer && producer && consumer.topic === producer.topic &&
    consumer.brokers.some((each) => producer.brokers.includes(each))
  ) return `choose another "topic" than "${producer.topic}"`;
  const from = source(redisSource), to = sink(redisSink);
  return from && to && from.url === to.url && from.stream === to.stream
    ? `choose another "stream" than "${to.stream}"`
    : undefined;
}
