/**
 * Makes the program of a function's process from the text of the declarations in `sandbox/`. So
 * that process loads no file, and is the same whether this package came from a checkout, JSR, npm
 * or a compiled binary.
 *
 * For this, a file in `sandbox/` declares only functions and classes, and exports all of them. It
 * can use only the declarations that are listed here.
 */
import { messageOf, quote } from "../base/errors.ts";
import * as views from "./sandbox/payload_views.ts";
import * as reader from "./sandbox/request_reader.ts";
import * as writer from "./sandbox/response_writer.ts";
import * as batch from "./sandbox/run_batch.ts";
import * as threads from "./sandbox/threads.ts";

/** The program as a `data:` URL. */
export function sandboxProgram(settings: threads.SandboxSettings): string {
  const modules = [{ messageOf, quote }, views, reader, writer, batch, threads];
  const json = JSON.stringify(settings);
  const program = [
    ...modules.flatMap(Object.values).map((it) => `const ${it.name} = ${it};`),
    `if ("WorkerGlobalScope" in self) ${threads.startWorker.name}(${json});`,
    `else ${threads.watchFunction.name}(import.meta.url, ${json});`,
  ].join("\n");
  // Windows allows a command line of 32 KiB, so only the necessary characters are escaped.
  return `data:text/javascript,${
    program.replaceAll(/^ +/gm, "").replaceAll(
      /[%#?]|[^ -~]/gu,
      encodeURIComponent,
    )
  }`;
}
