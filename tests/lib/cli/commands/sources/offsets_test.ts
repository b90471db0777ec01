import { assertEquals } from "@std/assert";
import { CheckpointClient } from "../../../../../clients/checkpoint_client.ts";
import type { Call, Command } from "../../../../../lib/cli/command.ts";
import { commands } from "../../../../../lib/cli/commands.ts";
import { globalFlags } from "../../../../../lib/cli/global_flags.ts";
import { render } from "../../../../../lib/cli/render.ts";
import { Code } from "../../../../../lib/base/errors.ts";
import { readCommandLine } from "../../../../../lib/cli/arguments/subcommands.ts";
import { commitOffsets } from "../../../../../lib/core/cluster/consensus/offset_changes.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";

/** The output of a command that runs against node 1. */
async function run(cluster: StateCluster, line: string): Promise<string> {
  const read = readCommandLine(commands, globalFlags, line.split(" "));
  if (read.kind !== "run") throw new Error(`${line} runs nothing`);
  let said = "";
  const { calls } = cluster.node(1);
  const checkpoints = new CheckpointClient({
    unary: (...call) => calls.unary(...call),
    stream: (...call) => calls.stream(...call),
    // The next command uses the same connection.
    close: () => Promise.resolve(),
  });
  const command: Command = read.command;
  await command.run({
    ...read,
    session: { checkpoints: () => Promise.resolve(checkpoints) },
    say: (text: string) => said += `${text}\n`,
    show: (found: Parameters<Call["show"]>[0]) => said = render("table", found),
  } as unknown as Call);
  return said;
}

async function filled(): Promise<StateCluster> {
  const cluster = await StateCluster.start(1);
  await commitOffsets(cluster.node(1).replicated, [
    { sourceId: "orders", partition: 0, offset: 100n },
    {
      sourceId: "orders",
      partition: 1,
      offset: 200n,
      hold: { first: 201n, last: 300n },
      epoch: 0,
    },
  ]);
  return cluster;
}

Deno.test("ctl offsets shows the refused records that hold back an offset, and skip lets it pass them", async () => {
  await using cluster = await filled();
  assertEquals(
    (await run(cluster, "offsets orders")).split("\n").map((line) =>
      line.replace(/ {2,}/g, "|")
    ),
    [
      "PARTITION|NEXT|HELD BACK BY|WATERMARK",
      "0|101|-|-",
      "1|201|refused records in 201-300|-",
      "",
    ],
  );
  assertEquals(
    await run(cluster, "offsets skip orders"),
    "partition 1 of orders is no longer held back by refused records in 201-300\n",
  );
  assertEquals(
    await run(cluster, "offsets skip orders --partition 1"),
    "no refused record holds orders back\n",
  );
});

Deno.test("ctl offsets reset lowers the offset of a source, and needs --yes", async () => {
  await using cluster = await filled();
  const asked = await rejection(
    run(cluster, "offsets reset orders --to earliest"),
    Code.InvalidArgument,
  );
  assertEquals(asked.details[0]?.field, "--yes");
  assertEquals(
    await run(cluster, "offsets reset orders --partition 1 --to 51 --yes"),
    "partition 1 of orders resumes at record 51\n",
  );
  const { state } = cluster.node(1).replicated;
  assertEquals(state.offsets.get("orders", 1)?.offset, 50n);
  assertEquals(
    await run(cluster, "offsets reset orders --to earliest --yes"),
    "partition 0 of orders resumes at its beginning\n" +
      "partition 1 of orders resumes at its beginning\n",
  );
  assertEquals(state.offsets.list("orders"), []);
});

Deno.test("ctl offsets reset names an invalid flag and its value", async () => {
  await using cluster = await filled();
  for (
    const [line, field, code] of [
      ["--to latest --yes", "--to", Code.InvalidArgument],
      ["--to -1 --yes", "--to", Code.InvalidArgument],
      [`--to ${2n ** 64n} --yes`, "--to", Code.InvalidArgument],
      ["--to 5 --yes --partition x", "--partition", Code.InvalidArgument],
      ["--to 102 --yes", "next", Code.InvalidArgument],
      ["--to 5 --yes --partition 9", "partition", Code.NotFound],
      ["--yes", "offsets reset", Code.InvalidArgument],
    ] as const
  ) {
    const refused = async () =>
      await run(cluster, `offsets reset orders ${line}`);
    const { details } = await rejection(refused(), code);
    assertEquals(details[0]?.field, field, line);
  }
});
