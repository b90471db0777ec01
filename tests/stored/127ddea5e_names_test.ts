/**
 * Goal: the first forms of a mirror's holds, confirmations and first tables, and the mark of a connector's cursor,
 * keep their meaning. Method: the data directory that commit 127ddea5e wrote (see fixtures/releases/127ddea5e/write.ts).
 */
import { assert, assertEquals } from "@std/assert";
import { CheckpointClient } from "@conveyor/grpc";
import { firstTables } from "../../lib/connectors/shared/mirror/backfill/sent_tables.ts";
import { Descriptions } from "../../lib/connectors/shared/mirror/migrations/descriptions.ts";
import { NameGuard } from "../../lib/connectors/shared/mirror/name_guard.ts";
import { Waits } from "../../lib/connectors/shared/mirror/waits.ts";
import { noteKey } from "../../lib/router/hosting/stages/gap_checkpoints.ts";
import { isHostedCursor } from "../../lib/sdk/cursors/cursor_store.ts";
import { stageOf } from "../fixtures/drivers/direct_stage.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { storedText } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";

function memoryOf(router: HostedRouter, stageId: string) {
  const load = async (name: string) => {
    const key = noteKey({ pipelineId: "shop", stageId }, name);
    const text = await storedText(router, key);
    return text === "" ? undefined : JSON.parse(text).note;
  };
  return { load };
}

Deno.test("a mirror of 127ddea5e lets only its confirmed names pass", () =>
  inWritten("127ddea5e/names", async (cwd) => {
    await using router = await HostedRouter.start({ cwd });
    const stage = { ...stageOf("shop"), memory: memoryOf(router, "copy") };
    await using stack = new AsyncDisposableStack();
    const waits = stack.adopt(new Waits(stage), (it) => it.close());
    const guard = new NameGuard(
      { stage, waits },
      new Descriptions(stage.memory),
    );
    await waits.load();
    const waitOf = (table: string) =>
      waits.held.find(({ name }) => name === table);
    const holdAt = async (table: string, ...names: string[]) => {
      const columns = names.map((name) => [name, "text"]);
      const described = { ...waitOf(table), key: ["id"], columns };
      return (await guard.waitAt(described, { kind: "table", types: [] }))
        ?.hold;
    };
    assertEquals(
      await holdAt("customers", "id", "email", "contact"),
      undefined,
    );
    assert(await holdAt("customers", "id", "email", "contact", "mail"));
    assertEquals(await holdAt("clients", "id"), waitOf("clients").hold);
    assertEquals(await firstTables(memoryOf(router, "read"), "copy"), [
      "public.customers",
    ]);

    await using checkpoints = await CheckpointClient.connect(router.url);
    assert(isHostedCursor(await checkpoints.checkpoint("shop/read")));
  }));
