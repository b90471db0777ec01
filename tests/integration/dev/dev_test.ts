/**
 * Goal: `dev` restarts only what was edited, and leaves no process behind, however it ends. Method: the programs are
 * shell scripts that print their process ids, and those of their children.
 */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { withCommand } from "../../fixtures/manual/manual_blocks.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { type Job, Shell } from "../../fixtures/process/shell.ts";
import { until } from "../../fixtures/time/until.ts";

const dev = "conveyor dev --listen-addr 127.0.0.1:0 --http-addr off";
const pipeline = `id: orders
enabled: true
stages: [{ id: in, source: shop }, { id: out, connector: stdout }]
edges: [in -> out]`;

/** Its child ignores SIGTERM. */
const script = (
  word: string,
) => `(trap '' TERM; exec sleep 600) >/dev/null 2>&1 &
trap 'echo drained; exit' TERM
echo "${word} pid $$ pid $! at $CONVEYOR_ROUTER" >&2
wait`;

function project(): OnceFolder {
  const folder = new OnceFolder();
  folder.write("orders.yaml", pipeline);
  folder.write("Procfile", "a: sh a.sh\nlong: sh b.sh; true\n");
  folder.write("a.sh", script("first"));
  folder.write("b.sh", script("other"));
  return folder;
}

async function shows(job: Job, ...patterns: RegExp[]): Promise<void> {
  await until(() => patterns.every((each) => each.test(job.output())));
}

/** The printed processes that still run. A zombie has ended. */
function running(job: Job): string[] {
  return job.output().match(/(?<=pid )\d+/g)!.filter((pid) => {
    const { stdout } = new Deno.Command("ps", {
      args: ["-o", "stat=", "-p", pid],
    }).outputSync();
    return /^\s*[^Z\s]/.test(new TextDecoder().decode(stdout));
  });
}

Deno.test("dev shows all logs, follows each edit, and stops all at Ctrl-C", async () => {
  using folder = project();
  const shell = new Shell(folder.path, withCommand);
  // Neither the folder nor the variables of production reach the router or the programs.
  await shell.output("conveyor access init");
  await using job = await shell.start(
    `env CONVEYOR_ROUTER=127.0.0.1:1 CONVEYOR_FOUNDERS=127.0.0.1:1 ${dev}`,
    "first",
  );
  await shows(job, /^a {4}\| first .* at http:\S+\n/m, /^long \| other/m);
  const [url] = /http:\S+/.exec(/first.*/.exec(job.output())![0])!;
  await shell.output(
    `echo hello | conveyor push shop --router ${url} --timeout-ms 60000`,
  );
  await shows(job, /hello/);

  folder.write("a.sh", "printf broken; exit 3");
  await shows(job, /drained\n[^]*\| broken\n[^]*\| Exited with 3/);
  folder.write("a.sh", script("second"));
  await shows(job, /\| second/);
  folder.write("Procfile", "a sh a.sh");
  await shows(job, /Procfile not applied.*Procfile:1/);
  assertEquals(job.output().match(/\| other/g)!.length, 1);
  await until(() => running(job).length === 4);

  folder.write("c.sh", script("third"));
  folder.write("Procfile", "a: sh a.sh\nc: sh c.sh\n");
  await shows(job, /c \| third/, /long \| drained/);
  folder.write("orders.yaml", pipeline.replace("stdout", "log"));
  await shows(job, /files applied[^]*files applied/);

  const { code, output } = await job.end("SIGINT");
  assertEquals(code, 0, output);
  assertMatch(output, /^c \| drained/m);
  assertEquals(output.match(/\| second/g)!.length, 1);
  await until(() => running(job).length === 0);
});

for (const signal of ["SIGKILL", "SIGHUP"] as const) {
  Deno.test(`dev leaves no process behind after ${signal}`, async () => {
    using folder = project();
    await using job = await new Shell(folder.path, withCommand)
      .start(dev, "first");
    await shows(job, /first.*\n/, /other.*\n/);
    assertEquals(running(job).length, 4);
    await job.end(signal);
    await until(() => running(job).length === 0);
  });
}

Deno.test("dev starts no program if its router cannot start, and names a missing Procfile", async () => {
  using folder = project();
  const shell = new Shell(folder.path, withCommand);
  using taken = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const busy = await shell.run(dev.replace(":0", `:${taken.addr.port}`));
  assertStringIncludes(busy.stderr, `${taken.addr.port}`);
  assertEquals([busy.code > 0, busy.stdout.includes("first")], [true, false]);

  const missing = await shell.run(`${dev} --procfile absent`);
  assertEquals(missing.code, 64);
  assertMatch(missing.stderr, /--procfile.*conveyor init services.*absent/);
});
