/** The files of a line's pipelines. */
import { firstSink } from "./orders.ts";
import { type Features, isSplit } from "./plan.ts";

/** How often each part has been edited. */
export interface Editions {
  source: number;
  buffer: number;
  dedupe: number;
  transform: number;
  condition: number;
  sink: number;
  name: number;
}

export interface PipelineParts {
  /** The id without its edition. */
  readonly name: string;
  readonly features: Features;
  readonly editions: Readonly<Editions>;
  readonly source: object;
  readonly sinks: readonly string[];
  /** The selector of a sink, of `split` or of `lookup`. */
  readonly serviceOf: (name: string) => unknown;
  readonly enabled: boolean;
  readonly isFilterMended: boolean;
  /** True if the file names the ids of the edition before. */
  readonly isRename: boolean;
}

export function idOf(name: string, edition: number): string {
  return `${name}-${edition}`;
}

export function pipelineOf(parts: PipelineParts): object {
  const { features: { ways }, editions, serviceOf } = parts;
  const id = (name: string) => idOf(name, editions.name);
  const named = (name: string) => ({
    id: id(name),
    ...parts.isRename && { was: idOf(name, editions.name - 1) },
  });
  const calls = {
    ...ways.includes("lanes") && { parallelism: 4 },
    // Long orders and their resends must not fill a queue, or a healthy sink would wait for room.
    queue_records: 100_000,
    // No call times out on a busy machine, and a mended sink is soon called again.
    retry: { attempt_timeout: "10m", max_backoff: "500ms" },
  };
  const dedupe = { key: "json.id", within: `${24 + editions.dedupe}h` };
  const split = ways.includes("sort") ? sorter(editions.transform) : {
    ...calls,
    transform: serviceOf("split"),
    config: { edition: `${editions.transform}` },
  };
  const trunk = [
    { ...named("in"), ...parts.source },
    ...ways.includes("dedupe") ? [{ ...named("new"), dedupe }] : [],
    ...isSplit(parts.features) ? [{ ...named("split"), ...split }] : [],
  ];
  const sinks = parts.sinks.map((sink) => ({
    ...named(sink),
    ...calls,
    sink: serviceOf(sink),
    ...!ways.includes("replace") && { replaces_by: "nothing" },
    batch: { max_records: 10 + editions.sink },
  }));
  const filter = parts.isFilterMended ? "" : "!record.json.isLocal && ";
  const condition = {
    expression: `${filter}record.json.n > -${editions.condition}`,
  };
  const hasLookup = ways.includes("lookup") && parts.sinks.includes(firstSink);
  const lookup = {
    ...named("lookup"),
    ...calls,
    lookup_service: serviceOf("lookup"),
    lookup: { key_fields: ["json.n"], on_miss: "drop" },
  };
  const disk = { keep: "1d", max_bytes: 2 ** 24 * (1 + editions.buffer) };
  return {
    ...named(parts.name),
    enabled: parts.enabled,
    ...ways.includes("buffer") && { buffer: { disk } },
    stages: [...trunk, ...hasLookup ? [lookup] : [], ...sinks],
    edges: [
      ...trunk.slice(1).map(({ id }, at) => `${trunk[at]!.id} -> ${id}`),
      ...parts.sinks.map((sink) => ({
        from_stage: trunk.at(-1)!.id,
        to_stage: id(sink === firstSink && hasLookup ? "lookup" : sink),
        ...sink === firstSink && ways.includes("condition") && { condition },
      })),
      ...hasLookup ? [`${lookup.id} -> ${id(firstSink)}`] : [],
    ],
  };
}

/** A function that splits an order. Each edition begins with another part. */
function sorter(edition: number): object {
  return {
    function: `export default ({ json }) =>
      Array.from({ length: json.parts }, (_, at) =>
        ({ json: { ...json, part: (at + ${edition}) % json.parts } }))`,
  };
}
