import { assertEquals, assertRejects } from "@std/assert";
import type { AdminClient } from "../../../../../lib/pipelines/apply/admin_client.ts";
import { readPipelines } from "../../../../../lib/pipelines/files/pipeline_file.ts";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { nextTurn } from "../../../../../lib/base/pause.ts";
import type { Call } from "../../../../../lib/cli/command.ts";
import { applyAll } from "../../../../../lib/cli/commands/pipelines/apply_all.ts";
import { defaultBounds } from "../../../../../lib/router/hosting/stages/hosted_bounds.ts";
import { lineText } from "../../../../fixtures/state/stored_plans.ts";

/** Applies a, b and c, and then d, which has the sink of a. The test answers each call. */
async function started({ isWatched = false, isLimited = false } = {}) {
  const lines: string[] = [];
  const sent = new Map<string, PromiseWithResolvers<void>>();
  const admin: Partial<AdminClient> = {
    hostedBounds: () =>
      isLimited
        ? Promise.reject(new ConveyorError(Code.PermissionDenied, "limited"))
        : Promise.resolve(defaultBounds),
    listPipelines: () => Promise.resolve([]),
    getPipeline: () => Promise.resolve(undefined),
    async createPipeline({ id }, options) {
      sent.set(id!, Promise.withResolvers());
      await sent.get(id!)!.promise;
      options!.onWarning!(id!);
      return id!;
    },
  };
  const say = (line: string) => lines.push(line);
  const joint = {
    port: () => ({}),
    cluster: () => ({ stored: () => undefined, find: () => [] }),
    [Symbol.dispose]: () => {},
  };
  const call = {
    session: { patient: {}, joint: () => joint },
    flags: { isSet: () => false },
    isWatched,
    say,
    note: say,
    print: (_: string, text: string) => say(text),
    fail: ({ message }: Error) => say(message),
  } as unknown as Call;
  const pipelines = [..."abcd"].flatMap((id, at) =>
    readPipelines(id, lineText(id, [{ source: id }, { sink: `to-${at % 3}` }]))
  );
  const ended = applyAll(call, admin as AdminClient, pipelines);
  ended.catch(() => {});
  await nextTurn();
  function answer(id: string, code?: Code): Promise<void> {
    if (code) sent.get(id)!.reject(new ConveyorError(code, `${id} failed`));
    else sent.get(id)!.resolve();
    return nextTurn();
  }
  return { lines, ended, answer, sent: () => [...sent.keys()].join("") };
}

const created = (id: string) => [`Warning: ${id}`, `pipeline "${id}" created`];

Deno.test("applyAll() reports in the order of the files, and goes on after a refusal", async () => {
  const { lines, ended, answer, sent } = await started();
  await answer("c");
  await answer("b", Code.FailedPrecondition);
  assertEquals([sent(), lines], ["abc", []]);
  await answer("a");
  await answer("d");
  assertEquals((await ended).map(({ id }) => id), ["a", "c", "d"]);
  assertEquals(
    lines,
    [created("a"), "b failed", created("c"), created("d")].flat(),
  );
});

Deno.test("applyAll() sends no further wave without a router, and names all that was stored", async () => {
  const { lines, ended, answer, sent } = await started();
  await answer("c", Code.Unavailable);
  await answer("a", Code.Unavailable);
  await answer("b");
  await assertRejects(() => ended, ConveyorError, "a failed");
  assertEquals([sent(), lines], ["abc", created("b")]);
});

Deno.test("applyAll() sends one by one if its token may not ask for the bounds", async () => {
  const { answer, sent } = await started({ isLimited: true });
  await answer("a");
  assertEquals(sent(), "ab");
});

Deno.test("applyAll() shows its progress on a terminal, and removes it before each line", async () => {
  const { lines, answer } = await started({ isWatched: true });
  await answer("a");
  assertEquals(lines, [
    "0 of 4 pipelines done\r",
    "\x1b[K",
    ...created("a"),
    "1 of 4 pipelines done\r",
  ]);
});
