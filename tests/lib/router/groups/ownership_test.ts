import { assertEquals } from "@std/assert";
import { Ownership, waitFor } from "../../../../lib/router/groups/ownership.ts";

const group = {
  partitions: 4,
  members: [
    { serviceId: "a", assigned: [0], givingUp: [2], preferences: [] },
    { serviceId: "b", assigned: [1], givingUp: [], preferences: [] },
  ],
};

Deno.test("no member gets a call until all routers have answered", () => {
  const ownership = new Ownership(group);
  ownership.noteSilence(2, "timeout");
  assertEquals(ownership.ownerOf(0), waitFor("router 2: timeout"));
  assertEquals(ownership.isSettled, false);
});

Deno.test("a call to an earlier member holds only its own partition", () => {
  const ownership = new Ownership(group);
  const call = { serviceId: "a", partition: 0, partitions: 4 };
  ownership.noteCalls([call, { ...call, partition: 1 }]);
  assertEquals([0, 1, 2, 3].map((each) => ownership.ownerOf(each)), [
    { kind: "member", serviceId: "a" },
    waitFor("the last call to a member", "a"),
    waitFor("a member to release it", "a"),
    { kind: "none", reason: "has no live member" },
  ]);
  ownership.noteCalls([call]);
  assertEquals(ownership.isSettled, true);
});

Deno.test("a call under another number of partitions holds all of them", () => {
  const ownership = new Ownership(group);
  ownership.noteCalls([{ serviceId: "a", partition: 0, partitions: 1 }]);
  assertEquals(ownership.ownerOf(1), waitFor("the last call to a member", "a"));
});
