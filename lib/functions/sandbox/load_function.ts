/** Loads the code of a function, prepares its globals, and puts its errors into words. */
import { messageOf, quote } from "../../base/errors.ts";
import { secretHider } from "../../base/secret_hider.ts";
import {
  linesOf,
  originAt,
  type Span,
} from "../../core/topology/bundle_lines.ts";
import type { ViewedRecord } from "../../core/records/payload_views.ts";
import { withHints } from "./hints.ts";
import { type FunctionSecrets, readFrame } from "./protocol.ts";
import { reportRoundings } from "./rounding.ts";

export type LoadedFunction = (record: ViewedRecord, context: object) => unknown;

/** Defined if the function is a bundle. */
let spans: readonly Span[] | undefined;

/** Replaces the function's secrets in a message by their references. */
export let hide = (message: string): string => message;

export async function loadFunction(code: Uint8Array): Promise<LoadedFunction> {
  const { secrets, resolvedConfig: config, hidden = [] }: FunctionSecrets = JSON
    .parse(
      new TextDecoder().decode(readFrame()),
    );
  hide = secretHider(hidden);
  const text = new TextDecoder().decode(code);
  spans = linesOf(text);
  const type = spans ? "text/javascript" : "application/typescript";
  const blob = new Blob([code.slice()], { type });
  const module = await import(URL.createObjectURL(blob));
  if (typeof module.default === "function") {
    const loaded = withHints(module.default, text);
    if (!secrets && !config) return loaded;
    const added = {
      ...secrets && { secrets: Object.freeze(secrets) },
      ...config && { config: Object.freeze(config) },
    };
    return (record, context) => loaded(record, Object.assign(context, added));
  }
  throw new TypeError(
    `the default export must be a function, as in "export default (record) => record", found ${
      quote(module.default)
    }`,
  );
}

/** Keeps a function's prints out of the frames, and its stray errors from ending the Worker. */
export async function prepareGlobals(): Promise<void> {
  reportRoundings();
  const { stdout, stderr } = Deno;
  stdout.write = stderr.write.bind(stderr);
  stdout.writeSync = stderr.writeSync.bind(stderr);
  const { error: print } = console;
  const { Console } = await import("node:console");
  const stream = { write: (text: string) => print(hide(text).trimEnd()) };
  Object.assign(console, new Console(stream as never, undefined, false));
  const report = (event: Event, error: unknown): void => {
    event.preventDefault();
    print(`Uncaught: ${describeError(error)}`);
  };
  addEventListener("error", (event) => report(event, event.error));
  addEventListener("unhandledrejection", (e) => report(e, e.reason));
  Deno.exit = self.close = () => {
    throw new Error("a function must not exit");
  };
}

/** The message of an error, with its line in the function's code. That code is the other `blob:` module. */
export function describeError(error: unknown): string {
  const stack = error instanceof Error
    ? `${error.stack}`.replaceAll(import.meta.url, "")
    : "";
  const origin = stack.matchAll(/blob:null\/[\w-]+:(\d+):(\d+)/g).map((
    [, line, column],
  ) =>
    spans ? originAt(spans, +line!, +column!) : `line ${line} of the function`
  ).find(Boolean);
  const message = hide(messageOf(error)).slice(0, 2000)
    .replace(/(\n +\|\n|\s+at blob:null\/).*/s, "")
    .replaceAll(/blob:null\/[\w-]+/g, "the function")
    .replace(
      /^invalid URL: relative URL.*/,
      "a function cannot import files unless it comes from a pipeline file, whose imports are bundled",
    )
    .replace(
      /^(Import "[^"]+" not a dependency).*/s,
      '$1: write a package as "npm:NAME@VERSION"',
    )
    .replace(
      /, run again with the --allow-\w+ flag|[,;] but --no-\w+ is specified\.?/,
      ", but a function has no network, files or environment",
    ) || "an error without a message";
  return origin ? `${message} (${origin})` : message;
}
