/** The programs of the tasks that take a name, such as `deno task kills flow`. A new program is one line. */

interface Task {
  /** The arguments of `deno` for each name. */
  readonly programs: Readonly<Record<string, readonly string[]>>;
  /** The program that runs if no name is given. */
  readonly default?: string;
}

const run = (...args: string[]): string[] => ["run", "-A", ...args];

export const tasks: Readonly<Record<string, Task>> = {
  bench: {
    default: "micro",
    programs: {
      bulk: run("tests/bench/bulk_bench.ts"),
      core: run("tests/bench/flow_core_bench.ts"),
      far: run("tests/bench/far_bench.ts"),
      topics: run("tests/bench/topics_bench.ts"),
      function: run("tests/bench/function_bench.ts"),
      growth: run("tests/bench/growth_bench.ts"),
      import: run("tests/bench/import_bench.ts"),
      jobs: run("tests/bench/jobs_bench.ts"),
      "language-model": run("tests/bench/language_model_bench.ts"),
      "letter-search": run("tests/bench/letter_search_bench.ts"),
      letters: run("tests/bench/letters_bench.ts"),
      library: run("tests/bench/library_bench.ts"),
      looking: run("tests/bench/looking_bench.ts"),
      memory: run("tests/bench/flow_memory.ts"),
      // This list names files. Given the whole folder, Deno would load each bench, and many benches run when they are loaded.
      micro: [
        "bench",
        "-A",
        "--no-check",
        "tests/bench/flow_core_bench.ts",
        "tests/bench/record_view_bench.ts",
        "tests/bench/routing_bench.ts",
      ],
      cutover: run("tests/bench/cutover_bench.ts"),
      embedding: run("tests/bench/embedding_bench.ts"),
      mirror: run("tests/bench/mirror_bench.ts"),
      "mirror-memory": run("tests/bench/mirror_memory.ts"),
      models: run("tests/bench/models_bench.ts"),
      mysql: run("tests/bench/mysql_bench.ts"),
      neighbours: run("tests/bench/neighbours_bench.ts"),
      once: run("tests/bench/once_bench.ts"),
      pairs: run("tests/bench/pairs_bench.ts"),
      parquet: run("tests/bench/parquet_bench.ts"),
      prices: run("tests/bench/prices_bench.ts"),
      quiet: run("tests/bench/quiet_bench.ts"),
      raft: run("tests/bench/raft_bench.ts"),
      registry: run("tests/bench/registry_bench.ts"),
      replicas: run("tests/bench/replicas_bench.ts"),
      scale: run("tests/bench/scale_bench.ts"),
      shapes: run("tests/bench/shapes_bench.ts"),
      state: run("--v8-flags=--expose-gc", "tests/bench/state_bench.ts"),
      steady: run("tests/bench/steady_bench.ts"),
      turns: run("tests/bench/turns_bench.ts"),
    },
  },
  fuzz: {
    default: "records",
    programs: {
      calls: run("tests/integration/router/mutated_calls.ts"),
      frames: run("tests/lib/core/net/http2/protocol/connection_fuzz.ts"),
      headers: run("tests/lib/core/net/http2/hpack/hpack_fuzz.ts"),
      records: run("tests/proto/record_view_fuzz.ts"),
    },
  },
  kills: {
    programs: {
      advice: run("tests/integration/advice/main.ts"),
      backlog: run("tests/integration/disk/backlog.ts"),
      buffer: run("tests/integration/buffer/kills.ts"),
      connectors: run("tests/integration/pipelines/kafka_postgres_kills.ts"),
      control: run("tests/integration/cluster/control_kills.ts"),
      disk: run("tests/integration/disk/kills.ts"),
      drop: run("tests/integration/file/drop_kills.ts"),
      flow: run("tests/integration/flow/flow_kills.ts"),
      mirror: run("tests/integration/mirror/kills.ts"),
      moves: run("tests/integration/pull/moves/kills.ts"),
      once: run("tests/integration/once/once_kills.ts"),
      pods: run("tests/integration/sidecar/sidecar_kills.ts"),
      raft: run("tests/integration/cluster/raft_kills.ts"),
      strict: run("tests/year/strict/main.ts"),
      year: run("tests/year/main.ts"),
    },
  },
  sim: {
    default: "cluster",
    programs: {
      cluster: run("tests/simulation/sim.ts"),
      changes: run("tests/mutants/changes_main.ts"),
      mutants: run("tests/mutants/main.ts"),
    },
  },
  update: {
    programs: {
      cluster: run("tests/update/rolling_update.ts"),
      connectors: run("tests/update/connectors/main.ts"),
      mixed: run("tests/update/mixed_versions.ts"),
    },
  },
};

/** The arguments of `deno` for `deno task TASK ARGS`, or undefined if they name no program. */
export function programOf(
  task: Task,
  args: readonly string[],
): string[] | undefined {
  const named = args[0]?.startsWith("-") === false;
  const [name = "", ...rest] = named ? args : [task.default ?? "", ...args];
  if (!Object.hasOwn(task.programs, name)) return undefined;
  return [...task.programs[name]!, ...rest];
}
