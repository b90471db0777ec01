/** `deno task bench import`: the CPU time of importing `@conveyor/client`, beside that of grpc-js alone. */
import { print } from "../../lib/base/platform.ts";
import packageJson from "../../package.json" with { type: "json" };
import { installClient } from "../fixtures/package/installed_client.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";
import type { Shell } from "../fixtures/process/shell.ts";

const baseline = "@grpc/grpc-js";
const rounds = 9;
const ratioMax = 3.5;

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

async function main(folder: string): Promise<void> {
  const user = await installClient(folder);
  await user.output(
    `npm install ${baseline}@${packageJson.dependencies[baseline]}`,
  );
  const ratios: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const own = await importMicros(user, "@conveyor/client");
    ratios.push(own / await importMicros(user, baseline));
  }
  const median = ratios.sort((a, b) => a - b)[rounds >> 1]!;
  print(
    "stdout",
    `${median.toFixed(2)} times grpc-js; the bar is ${ratioMax}\n`,
  );
  if (median > ratioMax) Deno.exitCode = 1;
}

if (import.meta.main) await inFolder(main);
