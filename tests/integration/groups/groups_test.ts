/**
 * Goal: each partition reaches its member of a group, in order, and never two members at once. Method: the pipeline of
 * the manual on three routers, with members that join, hang, leave and are killed.
 */
import { assertEquals } from "@std/assert";
import { parse } from "yaml";
import {
  AdminClient,
  RegistryClient,
  ServiceType,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { onlyItem } from "../../../lib/core/net/only_item.ts";
import { checkout } from "../../../lib/pack/package_files.ts";
import { blocksOf } from "../../fixtures/manual/page_blocks.ts";
import { RouterSetup } from "../../fixtures/routers/router_setup.ts";
import { RoutersInProcess } from "../../fixtures/routers/routers_in_process.ts";
import { until } from "../../fixtures/time/until.ts";

const page = "docs/reference/groups.md";

async function ledger(stack: AsyncDisposableStack) {
  const { urls } = stack.use(await RoutersInProcess.start());
  const admin = stack.use(await AdminClient.connect(urls[0]!));
  const registry = stack.use(await RegistryClient.connect(urls[0]!));
  await admin.apply(Object(parse(blocksOf(page, "yaml")[0]!)));
  const sources = await Promise.all(
    urls.map(async (url) =>
      stack.use(await SourceClient.connect(url, "payments"))
    ),
  );
  /** "MEMBER PARTITION/NUMBER" for each finished write. */
  const written: string[] = [];
  return {
    urls,
    registry,
    written,
    push: (router: number, partitions: number[], number: number) =>
      sources[router]!.push(partitions.map((partition) => ({
        id: { partition, sequenceNumber: BigInt(number) },
        text: `${partition}/${number}`,
      }))),
    join: async (
      serviceId: string,
      work?: (text: string) => unknown,
      stageId = "book",
    ) =>
      stack.use(
        await serveSink(async ({ text }) => {
          await work?.(text);
          written.push(`${serviceId} ${text}`);
        }, {
          address: "127.0.0.1:0",
          signals: false,
          register: {
            router: urls,
            service: { serviceId, name: "book" },
            group: { groupId: "books", stageId },
            heartbeatIntervalMs: 400,
          },
        }),
      ),
    shares: (counts: string) =>
      until(async () =>
        (await registry.listServices()).map((it) =>
          it.assignedPartitions.length
        ).join() === counts
      ),
    trouble: async () =>
      (await admin.getPipeline("ledger"))!.status.stageStatuses.book?.trouble ??
        "",
  };
}

for (const move of ["join", "leave"]) {
  Deno.test(`after a ${move}, a partition waits for another router's call to its old member`, async () => {
    await using stack = new AsyncDisposableStack();
    const { join, push, shares, written, trouble, registry } = await ledger(
      stack,
    );
    const began = Promise.withResolvers<void>();
    const gate = Promise.withResolvers<void>();
    // The join moves the partitions 2 and 3, and the leave moves the rest.
    const held = move === "join" ? 3 : 1, free = held - 1, twin = held + 4;
    await join("a", () => {
      began.resolve();
      return gate.promise;
    });
    const pushes = [push(1, [held], 1)];
    await began.promise;
    await join("b");
    stack.defer(gate.resolve);
    await shares("2,2");
    if (move === "leave") {
      await registry.leaveGroup("a", "books");
    }
    pushes.push(push(1, [held], 2), push(0, [twin], 1));
    for (const number of [1, 2]) await push(0, [free], number);
    assertEquals(await trouble(), "");
    gate.resolve();
    await Promise.all(pushes);
    assertEquals(written.splice(0, 3), [
      `b ${free}/1`,
      `b ${free}/2`,
      `a ${held}/1`,
    ]);
    assertEquals(written.sort(), [`b ${held}/2`, `b ${twin}/1`]);
  });
}

Deno.test("the list of services has the load that a service reports", async () => {
  await using setup = await RouterSetup.start();
  await using registry = await RegistryClient.connect(setup.url);
  const { registrationId } = await registry.register({
    identity: { serviceId: "a", name: "a", serviceType: ServiceType.Source },
  });
  const beat = { serviceId: "a", registrationId, load: { queueDepth: 7n } };
  await Array.fromAsync(registry.heartbeats(onlyItem(beat)));
  assertEquals((await registry.listServices())[0]!.load?.queueDepth, 7n);
});

Deno.test("no call mixes members if the group has more partitions than the stage has lanes", async () => {
  await using stack = new AsyncDisposableStack();
  const { join, push, shares, written } = await ledger(stack);
  await join("a", undefined, "");
  const second = await join("b", undefined, "");
  await shares("8,8");
  for (const number of [1, 2]) await push(0, [0, 8], number);
  await second.close();
  await push(0, [8], 3);
  assertEquals(written, ["a 0/1", "b 8/1", "a 0/2", "b 8/2", "a 8/3"]);
});

Deno.test("the member of the manual gets its partitions, and loses them when it is killed", async () => {
  await using stack = new AsyncDisposableStack();
  const { urls, join, push, shares, written, trouble } = await ledger(stack);
  const first = push(0, [0], 1);
  await until(async () =>
    (await trouble()).includes('no service has joined the group "books"')
  );
  const member = stack.use(new Deno.Command(Deno.execPath(), {
    args: ["eval", blocksOf(page, "ts")[0]!, urls[0]!, "a"],
    cwd: checkout,
    stdout: "piped",
  }).spawn());
  await first;
  await join("b");
  await shares("2,2");
  await push(0, [1, 2], 1);
  member.kill("SIGKILL");
  assertEquals(await new Response(member.stdout).text(), "0/1\n1/1\n");
  await Promise.all([push(0, [1], 2), push(0, [1], 3), push(0, [2], 2)]);
  assertEquals(written, ["b 2/1", "b 2/2", "b 1/2", "b 1/3"]);
  assertEquals(await trouble(), "");
});
