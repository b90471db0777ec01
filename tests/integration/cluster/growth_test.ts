/**
 * Goal: by the steps of docs/tasks/cluster.md, a router with a buffered webhook grows to three, and loses no answered
 * request. Method: each machine is a network namespace. A sender posts all the time, and never sends a request again.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { readSource } from "../../../lib/pack/package_files.ts";
import { sectionsOf } from "../../fixtures/manual/recipe.ts";
import {
  type Machine,
  Machines,
  machinesMissing,
  scp,
  startQuiet,
} from "../../fixtures/net/machines.ts";
import type { Job } from "../../fixtures/process/shell.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { until } from "../../fixtures/time/until.ts";

const [dryRun, buffers, access, serve] = sectionsOf(
  readSource("docs/tasks/cluster.md"),
).get("Grow one router to three")!
  .match(/(?<=```\w+\n)[^]*?(?=\n *```)/g)!
  .map((block) => block.trim()) as [string, string, string, string];

const env = {
  DATABASE_URL: "postgres://postgres:elephant@10.0.0.8:5432/postgres",
  CONVEYOR_ROUTER: "127.0.0.1:50051",
  CONVEYOR_TIMEOUT_MS: "60000",
};

/** Prints the id of each answered request. */
function startSender(machine: Machine, firstId: number): Promise<Job> {
  machine.write(
    "send",
    `for ((id = ${firstId};; id++)); do
      curl -fs --noproxy '*' -o /dev/null -d '{"id":'$id'}' 127.0.0.1:8080 && echo "answered $id."
      sleep 0.05
    done`,
  );
  return startQuiet(machine, "bash send");
}

function answeredOf(sender: Job): number[] {
  return sender.output().match(/\d+(?=\.)/g)?.map(Number) ?? [];
}

async function goesOn(sender: Job): Promise<void> {
  const count = answeredOf(sender).length;
  await until(() => answeredOf(sender).length >= count + 10);
}

testOrSkip(
  machinesMissing ?? natsMissing ?? postgresMissing,
  "a router with a buffered webhook grows to three under traffic, and each answered request is a row",
  async () => {
    await using database = await PostgresServer.start();
    await using nats = await NatsServer.start();
    await using machines = await Machines.start();
    const [servers, first, ...others] = await Array.fromAsync(
      [8, 1, 2, 3],
      (number) => machines.add(number),
    ) as [Machine, Machine, Machine, Machine];
    await servers.forward(5432, database.port);
    await servers.forward(4222, nats.port);
    const type = (command: string) =>
      first.output(`${scp}exec 2>&1\n${command}`, env);
    await type("conveyor init webhook");
    const ready = "The router is ready";
    const alone = await first.start("conveyor serve hooks.yaml", ready, env);
    const senders = [await startSender(first, 1_000_000)];
    await goesOn(senders[0]!);

    const pipeline = Deno.readTextFileSync(`${first.folder}/hooks.yaml`);
    for (const line of buffers.split("\n")) {
      first.write("hooks.yaml", pipeline.replace("buffer: disk", line.trim()));
      await type("conveyor apply -f hooks.yaml");
      if (!line.includes("drain")) continue;
      await until(async () =>
        (await type("conveyor status")).includes("holds nothing")
      );
    }
    await goesOn(senders[0]!);
    const [flags] = /--connector-env.*/.exec(await type(dryRun))!;
    assertStringIncludes(serve, flags.replaceAll("'", ""));

    await type(access);
    const commandOf = ({ address }: Machine) =>
      serve.replace("addr 10.0.0.2", `addr ${address}`);
    const joining = others.map((it) => it.start(commandOf(it), ready, env));
    await until(async () =>
      (await Promise.all(others.map((each) => each.listeners())))
        .every((addresses) => addresses.length > 0)
    );
    await goesOn(senders[0]!);
    assertEquals((await alone.end("SIGINT")).code, 0);
    const grown = await first.start(commandOf(first), ready, env);
    await Promise.all(joining);
    await until(async () =>
      (await type("conveyor nodes"))
        .match(/ (leader|follower) +(yes|true) /gi)?.length === 3
    );
    senders.push(await startSender(others[0], 2_000_000));
    senders.push(await startSender(others[1], 3_000_000));
    await Promise.all(senders.map(goesOn));
    assertEquals(await type("conveyor gaps -o json"), "[]\n");
    await grown.end("SIGKILL");
    await Promise.all(senders.slice(1).map(goesOn));

    const answered = new Set(senders.flatMap(answeredOf));
    await until(async () => {
      const rows = await database.sql`select id::int from events`;
      return answered.isSubsetOf(new Set(rows.map(({ id }) => id)));
    });
  },
);
