import { assertEquals } from "@std/assert";
import { FailingReplicas } from "../../../../../lib/core/flow/stages/failing_replicas.ts";

Deno.test("FailingReplicas counts the errors of a replica until a record passes, or it leaves", () => {
  const failing = new FailingReplicas();
  const listed = new Set(["a", "b"]);
  const [a, b] = [...listed].map((id) => ({
    id,
    isListed: () => listed.has(id),
  }));
  const failure = { code: "UNKNOWN", message: "Broken" };
  const fail = (replica, errors: number) =>
    failing.failed({ replica, failure, errors, isAway: false, atMs: 0 });
  const counts = () => failing.all.map((it) => `${it.replica.id} ${it.errors}`);
  fail(a, 2);
  fail(b, 1);
  fail(a, 5);
  assertEquals(counts(), ["a 7", "b 1"]);
  failing.passed(a);
  fail(a, 1);
  listed.delete("b");
  assertEquals(counts(), ["a 1"]);
});
