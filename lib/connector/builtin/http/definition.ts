/** The options of `http`. */
import type { Spec } from "../../contract.ts";
import {
  choice,
  group,
  hostOf,
  integer,
  list,
  optional,
  text,
  type ValueOf,
} from "../../option.ts";
import {
  columnsConflict,
  formats,
  readFields,
  writeFields,
} from "../format/options.ts";
import { loginFields } from "../../parts/login_option.ts";
import {
  clientConflict,
  clientFields,
  headerName,
  listenFields,
} from "../../parts/http_options.ts";

const format = choice("raw", "json", ...formats);

const sourceOptions = group({
  ...listenFields,
  path: optional(text(
    'must be a path such as "/orders"',
    (path) => /^\/[!-~]*$/.test(path) && !/[?#]/.test(path),
  )),
  signature: optional(group({ header: headerName, secret: text() })),
  id_header: optional(headerName, "Idempotency-Key"),
  keep_headers: optional(list(headerName), []),
  format: optional(format),
  ...readFields,
});

export type HttpSourceOptions = ValueOf<typeof sourceOptions>;

export const httpSource: Spec<HttpSourceOptions> = {
  options: sourceOptions,
  uses: ({ listen }) => ({ hosts: [listen] }),
};

const sinkOptions = group({
  ...clientFields,
  ...loginFields,
  method: optional(choice("POST", "PUT", "PATCH"), "POST"),
  format: optional(format, "raw"),
  dead_letter_statuses: optional(list(integer(400, 599)), []),
  concurrency: optional(integer(1, 256), 1),
  ...writeFields,
}, (options) => clientConflict(options) ?? columnsConflict(options));

export type HttpSinkOptions = ValueOf<typeof sinkOptions>;

export const httpSink: Spec<HttpSinkOptions> = {
  options: sinkOptions,
  uses: ({ url }) => ({ hosts: [hostOf(url)] }),
};
