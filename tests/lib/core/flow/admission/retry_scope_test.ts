import { assertEquals } from "@std/assert";
import { RetryScope } from "../../../../../lib/core/flow/admission/retry_scope.ts";

Deno.test("a scope outlasts a pause and a delete, and ends with a new pipeline", () => {
  const scope = new RetryScope();
  let last: object | undefined;
  const changesFor = (...ids: string[]) => {
    const before = last;
    last = scope.of(ids.map((id) => ({ run: { pipeline: { id } } })));
    return last !== before;
  };
  changesFor("a", "b");
  assertEquals(
    [changesFor("a"), changesFor(), changesFor("b", "a")],
    [false, false, false],
  );
  scope.pipelineDeleted("b");
  assertEquals([changesFor("a"), changesFor("a", "b")], [false, true]);
  scope.end();
  assertEquals([changesFor("a"), changesFor("a")], [true, false]);
});

Deno.test("the work of a source ends with an edit of its own pipeline or of all, and its scope stays", () => {
  const scope = new RetryScope();
  const entries = [{ run: { pipeline: { id: "a" } } }];
  const endsWith = (pipelineId: string) => {
    const before = { ...scope.of(entries) };
    scope.endWork(pipelineId);
    assertEquals(scope.of(entries).id, before.id);
    return scope.of(entries).work !== before.work;
  };
  assertEquals(["a", "other", ""].map(endsWith), [true, false, true]);
});
