import { assertEquals } from "@std/assert";
import {
  Credits,
  grantNow,
  grantsKeptMax,
} from "../../../../../lib/core/flow/admission/credits.ts";

Deno.test("Credits are used, and expire", () => {
  const credits = new Credits();
  credits.grant(10, 100);
  credits.grant(5, 200);
  assertEquals(credits.spend(8, 0), 8);
  assertEquals(credits.available(50), 7);
  assertEquals(credits.available(100), 5);
  assertEquals(credits.spend(9, 150), 5);
  assertEquals(credits.spend(1, 150), 0);
  credits.grant(0, 300);
  assertEquals(credits.available(250), 0);
});

Deno.test("Credits use the grant that expires first", () => {
  const credits = new Credits();
  credits.grant(10, Infinity);
  credits.grant(5, 200);
  credits.grant(5, 100);
  assertEquals(credits.spend(7, 50), 7);
  assertEquals(credits.available(100), 13);
  assertEquals(credits.available(200), 10);
  credits.clear();
  assertEquals(credits.available(200), 0);
});

Deno.test("Credits keep the total of all grants, however many there are", () => {
  const credits = new Credits();
  for (let n = 0; n < 3 * grantsKeptMax; n++) credits.grant(1, 100 + n);
  assertEquals(credits.available(0), 3 * grantsKeptMax);
  // Grants above the limit are added to the last one, and expire with it.
  assertEquals(credits.available(100 + 3 * grantsKeptMax - 2) > 0, true);
  assertEquals(credits.available(100 + 3 * grantsKeptMax - 1), 0);
});

Deno.test("grantNow() fills the window within the free room, in few steps", () => {
  const inputs = { window: 100, inFlight: 0, available: 0, room: 1_000 };
  assertEquals(grantNow(inputs), 100);
  assertEquals(grantNow({ ...inputs, room: 40 }), 40);
  assertEquals(grantNow({ ...inputs, inFlight: 60, available: 30 }), 0);
  assertEquals(grantNow({ ...inputs, inFlight: 20, available: 50 }), 30);
  assertEquals(grantNow({ ...inputs, inFlight: 99 }), 1);
  assertEquals(grantNow({ ...inputs, inFlight: 120 }), 0);
  assertEquals(grantNow({ ...inputs, room: 0, available: 10 }), 0);
});
