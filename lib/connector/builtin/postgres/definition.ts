/** The options of `postgres`. */
import { crc32c } from "../../../base/crc32c.ts";
import type { Spec, StageName, Uses } from "../../contract.ts";
import {
  choice,
  group,
  hostOf,
  list,
  optional,
  text,
  type ValueOf,
} from "../../option.ts";
import { recordFields } from "../record_field.ts";
import { tls } from "../../parts/tls_option.ts";

/** These parameters of a URL name hosts and files, which `uses` would not report. */
const refusedParameters = ["host", "port", "sslrootcert", "sslcert", "sslkey"];

const server = {
  url: text(
    `must be a URL such as "postgres://user:password@host:5432/database", with one host and without the parameters ${
      refusedParameters.join(", ")
    }`,
    (text) => {
      if (!/^postgres(ql)?:\/\//.test(text) || !URL.canParse(text)) {
        return false;
      }
      const { hostname, searchParams } = new URL(text);
      return /^[^,%]+$/.test(hostname) &&
        !refusedParameters.some((name) => searchParams.has(name));
    },
  ),
  tls: optional(tls),
};

const sinkOptions = group(
  {
    ...server,
    table: text(),
    columns: optional(recordFields),
    on_conflict: optional(choice("error", "nothing", "update"), "error"),
    key: optional(list(text())),
  },
  ({ key, on_conflict }) =>
    key && on_conflict === "error"
      ? 'has "key", which needs on_conflict: nothing or update'
      : undefined,
);

const sourceOptions = group(
  {
    ...server,
    tables: optional(list(text())),
    publication: optional(text()),
    slot: optional(text(
      "must have 1 to 63 lower-case letters, digits and underscores",
      (text) => /^[a-z\d_]{1,63}$/.test(text),
    )),
  },
  ({ tables, publication }) =>
    (tables === undefined) === (publication === undefined)
      ? 'must have either "tables" or "publication"'
      : undefined,
);

export type SourceOptions = ValueOf<typeof sourceOptions>;
export type SinkOptions = ValueOf<typeof sinkOptions>;
export type ServerOptions = Pick<SinkOptions, keyof typeof server>;

export const postgresSink: Spec<SinkOptions> = { options: sinkOptions, uses };

export const postgresSource: Spec<SourceOptions> = {
  options: sourceOptions,
  uses,
  creates: (options, stage) => `replication slot "${slotOf(options, stage)}"`,
};

/** The name of the slot. The checksum separates ids that differ only in case or punctuation. */
export function slotOf(
  { slot }: SourceOptions,
  { pipelineId, stageId }: StageName,
): string {
  const id = `${pipelineId}/${stageId}`;
  const readable = id.toLowerCase().replace(/[^a-z\d]/g, "_").slice(0, 45);
  const checksum = crc32c(new TextEncoder().encode(id)).toString(16);
  return slot ?? `conveyor_${readable}_${checksum}`;
}

export function addressOf({ url }: ServerOptions): string {
  return hostOf(url, 5432);
}

function uses(options: ServerOptions): Uses {
  return { hosts: [addressOf(options)] };
}
