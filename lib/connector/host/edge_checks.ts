/**
 * Finds pairs of a source and a sink that cannot work. A condition, a routing rule or a stage between
 * them can make such a pair work. So only a plain edge is refused, and other paths get a warning.
 */
import {
  type PipelineConfig,
  StageType,
} from "../../../proto/messages/router.ts";
import type { FieldViolation } from "../../base/errors.ts";
import { Faults } from "../../records/pipeline/faults.ts";
import { connectorOf } from "../../records/pipeline/hosted_settings.ts";
import { clickHouseSink } from "../builtin/clickhouse/definition.ts";
import { elasticsearchSink } from "../builtin/elasticsearch/definition.ts";
import {
  fileSink,
  fileSource,
  sinkFormat,
} from "../builtin/file/definition.ts";
import { generateSource, placeholder } from "../builtin/generate/definition.ts";
import { httpSink } from "../builtin/http/definition.ts";
import { otlpSink, otlpSource } from "../builtin/otlp/definition.ts";
import {
  postgresSink,
  postgresSource,
} from "../builtin/postgres/definition.ts";
import { s3Sink, s3Source } from "../builtin/s3/definition.ts";
import { sqliteSink } from "../builtin/sqlite/definition.ts";
import { stdoutSink } from "../builtin/stdout/definition.ts";
import type { Spec } from "../definition.ts";
import { readOptions, specOf } from "./connector_options.ts";
import { loopOf, type OptionsAs } from "./loops.ts";

interface Finding extends FieldViolation {
  readonly stageId: string;
  readonly isCertain: boolean;
}

export function edgeFaults(config: PipelineConfig): readonly FieldViolation[] {
  return findingsOf(config).filter(({ isCertain }) => isCertain)
    .map(({ field, description }) => ({ field, description }));
}

export function edgeWarnings(config: PipelineConfig): readonly string[] {
  return findingsOf(config).filter(({ isCertain }) => !isCertain)
    .map(({ stageId, description }) => `Stage "${stageId}" ${description}`);
}

function findingsOf(config: PipelineConfig): Finding[] {
  const ends = config.stages.flatMap((stage, at) => {
    const connector = connectorOf(stage);
    if (!connector) return [];
    const faults = new Faults();
    const options = readOptions(connector, "", faults);
    const as: OptionsAs = <Options>(spec: Spec<Options>) =>
      // The list of connectors has copies of the specs, with `on_gap`.
      specOf(connector)?.load === spec.load ? options as Options : undefined;
    const isSource = stage.stageType === StageType.Source;
    return faults.none ? [{ id: stage.id, at, as, isSource }] : [];
  });
  const edgesFrom = Map.groupBy(config.edges, ({ fromStage }) => fromStage);
  const findings: Finding[] = [];
  for (const source of ends.filter(({ isSource }) => isSource)) {
    const reached = new Set([source.id]);
    for (const id of reached) {
      for (const { toStage } of edgesFrom.get(id) ?? []) reached.add(toStage);
    }
    for (const sink of ends) {
      if (sink.isSource || !reached.has(sink.id)) continue;
      const edges = edgesFrom.get(source.id)!.filter(({ toStage }) =>
        toStage === sink.id
      );
      const isPlain = config.stages[source.at]!.routingRules.length === 0 &&
        edges.some(({ condition }) => !condition);
      const name = `"${source.id}"`;
      const found = edges.length > 0 && misfitOf(source.as, sink.as, name) ||
        loopFinding(source.as, sink.as, name, isPlain);
      if (!found) continue;
      findings.push({
        field: `stages[${sink.at}].connector`,
        stageId: sink.id,
        description: found.description,
        isCertain: found.isCertain && isPlain,
      });
    }
  }
  return findings;
}

type Verdict = Pick<Finding, "description" | "isCertain"> | undefined;

function loopFinding(
  source: OptionsAs,
  sink: OptionsAs,
  name: string,
  isPlain: boolean,
): Verdict {
  const loop = loopOf(source, sink);
  if (!loop) return undefined;
  const isCertain = loop.isCertain && isPlain;
  const description = isCertain
    ? `writes into its own source ${name}, so each record would come back without end`
    : `may write into its own source ${name}, so records can come back in a loop`;
  return { description: `${description}: ${loop.wayOut}`, isCertain };
}

/** Checks that the sink can take the source's payloads. */
function misfitOf(source: OptionsAs, sink: OptionsAs, name: string): Verdict {
  const wayOut = "put a transform between them";
  if (source(otlpSource)?.split === false && needsJson(sink)) {
    return {
      description:
        `needs JSON, but the source ${name} gives OTLP requests as protobuf: set "split: true" at the source, or use the sink "otlp"`,
      isCertain: true,
    };
  }
  const template = source(generateSource)?.template;
  const givesText = template !== undefined || source(postgresSource) ||
    source(fileSource) || source(s3Source);
  if (givesText && sink(otlpSink)) {
    return {
      description:
        `needs OTLP requests as protobuf or JSON, but the source ${name} can give other JSON or text: ${wayOut}`,
      isCertain: false,
    };
  }
  const givesPlainText = template === undefined
    ? (source(fileSource) ?? source(s3Source))?.format === "text"
    : !isJson(template.replace(placeholder, "1"));
  return givesPlainText && needsJson(sink)
    ? {
      description:
        `needs JSON, but the source ${name} gives plain text, and other text becomes a dead letter: ${wayOut}, or change the format`,
      isCertain: false,
    }
    : undefined;
}

function needsJson(sink: OptionsAs): boolean {
  const file = sink(fileSink);
  const format = file
    ? sinkFormat(file)
    : (sink(s3Sink) ?? sink(httpSink) ?? sink(stdoutSink))?.format;
  if (format) return format !== "raw" && format !== "text";
  const table = sink(clickHouseSink) ?? sink(postgresSink) ?? sink(sqliteSink);
  if (!table) return sink(elasticsearchSink) !== undefined;
  return table.columns?.values().some(({ jsonPath }) => jsonPath) ?? true;
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
