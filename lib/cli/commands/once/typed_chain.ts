// Pure: no I/O, no clock, no randomness.
/**
 * Builds a straight pipeline for `runOnce`, in which each step gives its type of `json` to the next. An array of
 * stages cannot do that: its edges are texts, and programs rely on `any` there.
 */
import type { SinkContext } from "../../../sdk/serve_sink.ts";
import type {
  FunctionRecord,
  RecordFunction,
} from "../../../sdk/serve_transform.ts";
import type { PipelineConnector } from "../../../../clients/forms/pipeline.ts";
import type { OncePipeline, OnceStage } from "./run_once.ts";

/** A value after its way through JSON. A `Date` becomes a string, and a small `bigint` a number. */
export type AsJson<Value> = unknown extends Value ? Value
  : Value extends { toJSON(): infer Json } ? Json
  : Value extends bigint ? number | bigint
  : Value extends string | number | boolean ? Value
  : { -readonly [name in keyof Value]: AsJson<Value[name]> };

/** The first stages of a pipeline. `Json` is the type of `json` behind them. */
export interface Chain<Json> {
  /** Adds a closure. The `json` that it returns gives the next type. */
  // deno-lint-ignore no-explicit-any
  through<Out = any>(closure: RecordFunction<Json, Out>): Chain<AsJson<Out>>;
  /** Adds a callback or a connector as the sink, and returns the pipeline. */
  into(
    sink:
      | ((record: FunctionRecord<Json>, context: SinkContext) => unknown)
      | PipelineConnector,
  ): OncePipeline;
}

/**
 * Starts the pipeline `id` with an iterable, whose items give `json` its type. The stages are named
 * `read`, `step-1`, `step-2` and so on, and `write`.
 *
 * @example
 * ```ts
 * import { chain } from "@conveyor/grpc";
 *
 * const pipeline = chain("bills", [{ total: 3 }])
 *   .through(({ json }) => ({ json: { due: json.total.toFixed(2) } }))
 *   .into(({ json }) => console.log(json.due.padStart(9)));
 * console.log(pipeline.edges); // [ "read -> step-1 -> write" ]
 * ```
 */
export function chain<Item>(
  id: string,
  items: Iterable<Item> | AsyncIterable<Item>,
): Chain<AsJson<Awaited<Item>>> {
  return chainOf(id, [{ id: "read", source: items }]);
}

function chainOf<Json>(id: string, first: readonly OnceStage[]): Chain<Json> {
  return {
    through: (closure) =>
      chainOf(id, [...first, {
        id: `step-${first.length}`,
        function: closure,
      }]),
    into(sink) {
      const last = typeof sink === "function" ? { sink } : { connector: sink };
      const stages = [...first, { id: "write", ...last }];
      return { id, stages, edges: [stages.map(({ id }) => id).join(" -> ")] };
    },
  };
}
