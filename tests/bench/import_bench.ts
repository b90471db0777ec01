/** `deno task bench import`: the CPU time of importing the clients of each npm package, beside that of grpc-js alone. */
import { print } from "../../lib/base/platform.ts";
import { installClient } from "../fixtures/package/installed_client.ts";
import { packInto } from "../fixtures/package/tarballs.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";
import type { Shell } from "../fixtures/process/shell.ts";

const baseline = "@grpc/grpc-js";
const rounds = 9;
const ratiosMax = { "@conveyor/client": 3.5, "@conveyor/grpc/clients": 2.2 };

/** The start of Node.js itself does not count. */
async function importMicros(user: Shell, name: string): Promise<number> {
  return Number(
    await user.output(`node --input-type=module -e '
    const before = process.cpuUsage();
    await import("${name}");
    const { user, system } = process.cpuUsage(before);
    console.log(String(user + system));'`),
  );
}

async function medianRatio(user: Shell, name: string): Promise<number> {
  const ratios: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const own = await importMicros(user, name);
    ratios.push(own / await importMicros(user, baseline));
  }
  return ratios.sort((a, b) => a - b)[rounds >> 1]!;
}

async function main(folder: string): Promise<void> {
  const user = await installClient(folder, packInto);
  // The large package brings grpc-js.
  await user.output(
    "npm install --omit=optional ../conveyor/conveyor-grpc-*.tgz",
  );
  for (const [name, ratioMax] of Object.entries(ratiosMax)) {
    const ratio = await medianRatio(user, name);
    print(
      "stdout",
      `${name}: ${ratio.toFixed(2)} times grpc-js; the bar is ${ratioMax}\n`,
    );
    if (ratio > ratioMax) Deno.exitCode = 1;
  }
}

if (import.meta.main) await inFolder(main);
