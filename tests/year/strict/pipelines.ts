/** The files of a line's pipelines. */
import type { Features } from "./plan.ts";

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
  /** The selector of a sink, or of `split`. */
  readonly serviceOf: (name: string) => unknown;
  readonly enabled: boolean;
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
    // No call times out on a busy machine, and a mended sink is soon called again.
    retry: { attempt_timeout: "10m", max_backoff: "500ms" },
  };
  const dedupe = { key: "json.id", within: `${24 + editions.dedupe}h` };
  const split = {
    ...calls,
    transform: serviceOf("split"),
    config: { edition: `${editions.transform}` },
  };
  const trunk = [
    { ...named("in"), ...parts.source },
    ...ways.includes("dedupe") ? [{ ...named("new"), dedupe }] : [],
    ...ways.includes("split") ? [{ ...named("split"), ...split }] : [],
  ];
  const sinks = parts.sinks.map((sink) => ({
    ...named(sink),
    ...calls,
    sink: serviceOf(sink),
    // The sinks append. A target that may replace records gets repairs after a crash.
    replaces_by: "nothing",
    batch: { max_records: 10 + editions.sink },
  }));
  const condition = {
    expression:
      `!record.json.isLocal && record.json.n > -${editions.condition}`,
  };
  const disk = { keep: "1d", max_bytes: 2 ** 24 * (1 + editions.buffer) };
  return {
    ...named(parts.name),
    enabled: parts.enabled,
    ...ways.includes("buffer") && { buffer: { disk } },
    stages: [...trunk, ...sinks],
    edges: [
      ...trunk.slice(1).map(({ id }, at) => `${trunk[at]!.id} -> ${id}`),
      ...parts.sinks.map((sink) => ({
        from_stage: trunk.at(-1)!.id,
        to_stage: id(sink),
        ...sink === "a" && ways.includes("condition") && { condition },
      })),
    ],
  };
}
