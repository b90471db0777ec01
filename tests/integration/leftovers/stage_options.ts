/** A pipeline for each option of a stage. A new option fails the type check until it has one. */
import type { PipelineStage } from "../../../clients/forms/pipeline.ts";

/** These only name a stage, or spell another option. */
type Spelling =
  | "id"
  | "name"
  | "was"
  | "stage_type"
  | "address"
  | "auto_parallelism";

/** Each pipeline has these. */
type Ends = "source" | "sink";

export interface Trial {
  /** They stand between the source and the sink `end`. Each record must reach that sink. */
  readonly stages?: readonly PipelineStage[];
  readonly end?: PipelineStage;
}

const pass = { transform: "pass" };
/** This service fails the first attempt of a few records. */
const flaky = { transform: "flaky", retry: { initial_backoff: "1ms" } };
const lookup = (field: string, more: object = {}): PipelineStage => ({
  lookup_service: "names",
  lookup: { key_fields: [field], output_prefix: "found.", ...more },
});
const cache = { cache_ttl: "1h", cache_entries: 1_000 };
const balances = [
  "round_robin",
  "least_connections",
  "weighted_random",
  "consistent_hash",
] as const;

/** Each record has its own `n`, and one of 200 shops. `url` is the address of `pass`. */
export function trialsOf(
  url: string,
): Record<Exclude<keyof PipelineStage, Spelling | Ends>, Trial> {
  return {
    transform: { stages: [pass, { transform: { url } }] },
    lookup_service: { stages: [lookup("n")] },
    // The first cache has hits, the second one evicts, and the answers of the third expire.
    lookup: {
      stages: [
        lookup("shop", cache),
        lookup("n", cache),
        lookup("shop", { ...cache, cache_ttl: "1ms" }),
      ],
    },
    service_selector: {
      stages: balances.map((load_balance) => ({
        stage_type: "transform",
        service_selector: { service_name: "pass", load_balance },
      })),
    },
    routing_rules: {
      stages: [{
        ...pass,
        routing_rules: [
          { metadata_match: { key: "n", pattern: ".*7$" } },
          { expression: "record.json.absent == 1 || record.json.n >= 0" },
        ].map((condition) => ({ condition, target_stages: ["end"] })),
      }],
    },
    parallelism: {
      stages: [{ ...pass, parallelism: "auto" }],
      end: { parallelism: 4 },
    },
    config: { stages: [{ ...pass, config: { unit: "kg" } }] },
    retry: { stages: [flaky] },
    on_error: {
      stages: [{ ...flaky, on_error: "block" }],
      end: { on_error: "dead_letter" },
    },
    on_unavailable: {
      stages: [{ ...pass, on_unavailable: "drop" }],
      end: { on_unavailable: "dead_letter" },
    },
    batch: { end: { batch: { max_records: 70, linger: "2ms" } } },
    queue_records: { end: { queue_records: 500 } },
    own_keys: { end: { own_keys: true } },
    replaces_by: { end: { replaces_by: "json.n" } },
    rate: { end: { rate: 50_000 } },
    dedupe: {
      stages: [{ dedupe: { key: "json.n", within: "1h", max_keys: 1_000 } }],
    },
    function: { stages: [{ function: "export default (record) => record" }] },
    connector: {
      stages: [{
        connector: { sqlite: { path: "shop.db", query: "select $1 as name" } },
        lookup: { key_fields: ["metadata.shop"], ...cache },
      }],
    },
    routers: {
      stages: [{ function: "export default (record) => record", routers: [1] }],
    },
  };
}
