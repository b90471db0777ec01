import { assertEquals } from "@std/assert";
import {
  GroupOwners,
  waitFor,
} from "../../../../lib/router/groups/group_owners.ts";

const group = {
  partitions: 4,
  members: [
    { serviceId: "a", assigned: [0], givingUp: [2], preferences: [] },
    { serviceId: "b", assigned: [1], givingUp: [], preferences: [] },
  ],
};

Deno.test("no member gets a call until all routers have answered", () => {
  const owners = new GroupOwners(group);
  owners.noteSilence(2, "timeout");
  assertEquals(owners.ownerOf(0), waitFor("router 2: timeout"));
  assertEquals(owners.isSettled, false);
});

Deno.test("a call to an earlier member holds only its own partition", () => {
  const owners = new GroupOwners(group);
  const call = { serviceId: "a", partition: 0, partitions: 4 };
  owners.noteCalls([call, { ...call, partition: 1 }]);
  assertEquals([0, 1, 2, 3].map((each) => owners.ownerOf(each)), [
    { kind: "member", serviceId: "a" },
    waitFor("the last call to a member", "a"),
    waitFor("a member to release it", "a"),
    { kind: "none", reason: "has no live member" },
  ]);
  owners.noteCalls([call]);
  assertEquals(owners.isSettled, true);
});

Deno.test("a call under another number of partitions holds all of them", () => {
  const owners = new GroupOwners(group);
  owners.noteCalls([{ serviceId: "a", partition: 0, partitions: 1 }]);
  assertEquals(owners.ownerOf(1), waitFor("the last call to a member", "a"));
});
