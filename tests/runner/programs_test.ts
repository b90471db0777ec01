import { existsSync } from "node:fs";
import { assertEquals, assertStringIncludes } from "@std/assert";
import manifest from "../../deno.json" with { type: "json" };
import { programOf, tasks } from "./programs.ts";

/** The names that a released manual gives to these programs. The second block of tasks in deno.json keeps them. */
const released: Readonly<Record<string, string>> = {
  "bench": "tests/bench",
  "bench:core": "tests/bench/flow_core_bench.ts",
  "bench:flow": "tests/bench/flow_bench.ts",
  "bench:function": "tests/bench/function_bench.ts",
  "bench:jobs": "tests/bench/jobs_bench.ts",
  "bench:looking": "tests/bench/looking_bench.ts",
  "bench:memory": "tests/bench/flow_memory.ts",
  "bench:mirror": "tests/bench/mirror_bench.ts",
  "bench:mirror:memory": "tests/bench/mirror_memory.ts",
  "bench:once": "tests/bench/once_bench.ts",
  "bench:parquet": "tests/bench/parquet_bench.ts",
  "bench:raft": "tests/bench/raft_bench.ts",
  "bench:registry": "tests/bench/registry_bench.ts",
  "bench:state": "tests/bench/state_bench.ts",
  "buffer:kills": "tests/connectors/buffer/kills.ts",
  "cluster:update": "tests/integration/rolling_update.ts",
  "connectors:kills": "tests/connectors/pipelines/kafka_postgres_kills.ts",
  "connectors:update": "tests/connectors/releases/connectors_update.ts",
  "control:kills": "tests/integration/control_kills.ts",
  "drop:kills": "tests/integration/drop_kills.ts",
  "flow:kills": "tests/integration/flow_kills.ts",
  "fuzz": "tests/proto/record_view_fuzz.ts",
  "fuzz:frames": "tests/lib/net/http2/protocol/connection_fuzz.ts",
  "fuzz:headers": "tests/lib/net/http2/hpack/hpack_fuzz.ts",
  "mirror:kills": "tests/connectors/mirror/kills.ts",
  "mixed:versions": "tests/integration/mixed_versions.ts",
  "mutate": "tests/integration/mutated_calls.ts",
  "once:kills": "tests/integration/once_kills.ts",
  "pods:kills": "tests/integration/sidecar_kills.ts",
  "raft:kills": "tests/integration/raft_kills.ts",
  "sim": "tests/simulation/sim.ts",
  "sim:mutants": "tests/mutants/main.ts",
};

/** Follows the tasks of deno.json to the arguments of `deno`. */
function resolved([name, ...args]: readonly string[]): string[] | undefined {
  const command: string = Reflect.get(manifest.tasks, name!);
  const [, alias] = /^deno task --quiet (.*)/.exec(command) ?? [];
  if (alias) return resolved([...alias.split(" "), ...args]);
  assertEquals(command, `deno run -A tests/run_program.ts ${name}`);
  return programOf(tasks[name!]!, args);
}

async function task(...args: string[]): Promise<[number, string]> {
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["task", "--quiet", ...args],
  }).output();
  const decoder = new TextDecoder();
  return [code, decoder.decode(stdout) + decoder.decode(stderr)];
}

Deno.test("each released name of a task leads to its program, with its arguments", () => {
  for (const [name, program] of Object.entries(released)) {
    assertEquals(resolved([name])?.at(-1), program);
    assertEquals(
      resolved([name, "--seed", "1"])?.slice(-3),
      [program, "--seed", "1"],
    );
  }
});

Deno.test("each other released name is still a task", () => {
  const names =
    "check test test:long test:connectors demo coverage:raft wire:suites options roles soak pack compile publish page sandbox proto static ok";
  assertEquals(
    names.split(" ").filter((name) => !(name in manifest.tasks)),
    [],
  );
});

Deno.test("each program of a task exists", () => {
  for (const [task, { programs }] of Object.entries(tasks)) {
    const files = Object.keys(programs).map((name) =>
      resolved([task, name])!.at(-1)!
    );
    assertEquals(files.filter((file) => !existsSync(file)), []);
  }
});

Deno.test("a task passes arguments to its program, and returns its exit code", async () => {
  const [code, text] = await task("sim", "--seeds", "0");
  assertEquals(code, 2);
  assertStringIncludes(text, "--seeds");
});

Deno.test("a task lists its names if the name is unknown or missing", async () => {
  for (const args of [["constructor"], ["--seed", "1"]]) {
    const [code, text] = await task("kills", ...args);
    assertEquals(code, 64);
    assertStringIncludes(text, "The names are: buffer, connectors, control,");
  }
});
