/**
 * The file that npm starts, as `dist/conveyor.cjs`. It passes each command to the packaged Deno, which runs the
 * bundle. Without that Deno it runs the program's modules, and these look on the PATH if they need one.
 */
import { join } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { denoVersion } from "../base/platform.ts";
import { runInDeno } from "../cli/process/deno_launcher.ts";
import { packagedDeno } from "../pipelines/files/packaged_deno.ts";

const dist = import.meta.dirname!, program = "clients/ctl/conveyor.js";

if (denoVersion === undefined && packagedDeno()) {
  runInDeno(join(dist, "command", program)).then(process.exit);
} else import(pathToFileURL(join(dist, program)).href);
