/**
 * Goal: whichever process dies at whatever moment, each record that was acknowledged to its source is at
 * the sink, and only records in flight are written twice. Method: router, source and sink run in a process
 * each. The source forgets acknowledged records, and sends only from the offset that it is asked for. One
 * of them is killed with SIGKILL at random moments and restarted.
 */
import { assert, assertEquals } from "@std/assert";
import { AdminClient } from "@conveyor/grpc";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { creditWindowRecords } from "../../../lib/core/limits.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { Killable } from "../../fixtures/process/killable.ts";
import { line } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

const records = 2_000;
const partitions = 4;
const kills = 1;

for (const victim of ["source", "router", "sink"] as const) {
  Deno.test(`every pulled record that was acknowledged is at the sink after the ${victim} was killed`, async () => {
    const seed = Math.floor(performance.now() * 1_000) % 2 ** 31;
    const folder = await Deno.makeTempDir();
    const programs = programsIn(folder);
    try {
      for (const program of Object.values(programs)) await program.start();
      await run(programs, victim, seed, folder);
      check(folder);
    } catch (cause) {
      throw new Error(`SEED ${seed}`, { cause });
    } finally {
      for (const program of Object.values(programs)) await program.kill();
      await Deno.remove(folder, { recursive: true });
    }
  });
}

type Programs = ReturnType<typeof programsIn>;

function programsIn(folder: string) {
  const router = `127.0.0.1:${freePort()}`;
  const url = `http://${router}`;
  const script = (name: string): URL => new URL(name, import.meta.url);
  const at = (): string => `127.0.0.1:${freePort()}`;
  return {
    router: Object.assign(
      new Killable(
        script("../../../server.ts"),
        ...["--listen-addr", router, "--http-addr", "off"],
        ...["--data-dir", `${folder}/data`],
      ),
      { url },
    ),
    sink: new Killable(
      script("../../fixtures/services/file_sink.ts"),
      ...[url, "store", at(), `${folder}/sink.txt`],
    ),
    source: new Killable(
      script("../../fixtures/services/queue_source.ts"),
      ...[url, "numbers", at(), `${folder}/acked.txt`],
      ...[`${records}`, `${partitions}`],
    ),
  };
}

async function run(
  programs: Programs,
  victim: keyof Programs,
  seed: number,
  folder: string,
): Promise<void> {
  const { url } = programs.router;
  {
    await using admin = await AdminClient.connect(url);
    await admin.createPipeline(line("store"));
  }
  const random = seededRandom(seed);
  for (let kill = 0; kill < kills; kill++) {
    await new Promise((resolve) => setTimeout(resolve, random() * 400));
    await programs[victim].kill();
    await programs[victim].start();
  }
  const progress = () => linesOf(`${folder}/acked.txt`).size;
  await until(() => progress() === records, { progress });
}

function check(folder: string): void {
  // A line that was cut by a kill belongs to a batch without an answer.
  const stored = linesOf(`${folder}/sink.txt`);
  assertEquals(stored.size, records);
  const twice = [...stored.values()].reduce((sum, n) => sum + n - 1, 0);
  assert(
    twice <= kills * creditWindowRecords,
    `${twice} records twice at the sink`,
  );
}

/** Counts the lines of each record in a file, by "partition sequence". */
function linesOf(file: string): ReadonlyMap<string, number> {
  const lines = new Map<string, number>();
  for (
    const [, key] of Deno.readTextFileSync(file).matchAll(
      /^(\d+ \d+)(?: \d+|\.)$/gm,
    )
  ) lines.set(key!, (lines.get(key!) ?? 0) + 1);
  return lines;
}
