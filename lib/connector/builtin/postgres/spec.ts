/** The options of `postgres`. */
import type { Spec, Uses } from "../../hosted/contract.ts";
import {
  choice,
  group,
  hostOf,
  list,
  mapping,
  optional,
  text,
  type ValueOf,
} from "../../hosted/option.ts";
import { recordField } from "../record_field.ts";
import { tls } from "../tls_option.ts";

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

const sinkOptions = group({
  ...server,
  table: text(),
  columns: optional(mapping(recordField)),
  on_conflict: optional(choice("error", "nothing", "update"), "error"),
  key: optional(list(text())),
}, ({ columns, key, on_conflict }) => {
  if (columns?.size === 0) return 'must have at least one column in "columns"';
  return key && on_conflict === "error"
    ? 'has "key", which needs on_conflict: nothing or update'
    : undefined;
});

export type SinkOptions = ValueOf<typeof sinkOptions>;
export type ServerOptions = Pick<SinkOptions, keyof typeof server>;

export const postgresSink: Spec<SinkOptions> = { options: sinkOptions, uses };

export function addressOf({ url }: ServerOptions): string {
  return hostOf(url, 5432);
}

function uses(options: ServerOptions): Uses {
  return { hosts: [addressOf(options)] };
}
