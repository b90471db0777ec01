import { assertEquals, assertThrows } from "@std/assert";
import { Guard } from "../../../../lib/core/net/access/guard.ts";
import { noFacts } from "../../../../lib/core/net/access/reach.ts";
import { Query } from "../../../../lib/router/dashboard/query.ts";
import { requestLimit } from "../../../../lib/router/dashboard/request_limit.ts";
import type { Session } from "../../../../lib/router/dashboard/types.ts";

const full: Session = {
  name: "alice",
  hasTokens: true,
  loginCommand: "conveyor dashboard",
  mayRead: true,
  mayReadFiles: true,
  mayOperate: true,
};
const limited: Session = { ...full, only: "shop*" };

function setup(required: boolean) {
  const guard = new Guard({ access: { tokens: "", required } });
  const tail = (pipeline: string, session = limited) =>
    requestLimit(
      guard,
      "GET /api/records",
      new Query(`pipeline=${pipeline}`),
      session,
    );
  return { guard, tail };
}

Deno.test("requestLimit() refuses and counts a foreign name", () => {
  const { guard, tail } = setup(true);
  assertEquals(`${tail("shop").reach?.patterns}`, "shop*");
  assertEquals(tail("payroll", full).reach, undefined);
  assertThrows(
    () => tail("payroll"),
    Error,
    '"alice" is limited to shop*, but the call names "payroll"',
  );
  assertEquals(guard.callsWithoutRole, 1);
});

Deno.test("requestLimit() refuses a foreign name also while tokens are optional", () => {
  const { guard, tail } = setup(false);
  assertEquals(`${tail("shop").reach?.patterns}`, "shop*");
  assertThrows(() => tail("payroll"), Error, "is limited to shop*");
  assertEquals(guard.callsWithoutRole, 1);
});

Deno.test("requestLimit() ends a stream when its limits change, or its pipeline gets a foreign name", () => {
  const { guard, tail } = setup(true);
  let presentId = "shop";
  guard.access.facts = { ...noFacts, presentIds: () => [presentId] };
  const { holds } = tail("shop");
  assertEquals([limited, full].map(holds), [true, false]);
  assertEquals([limited, full].map(tail("shop", full).holds), [false, true]);
  presentId = "payroll";
  assertEquals(holds(limited), false);
});
