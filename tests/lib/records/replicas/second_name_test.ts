import { assertEquals } from "@std/assert";
import { timestampOf } from "../../../../lib/base/wire_time.ts";
import {
  isSecondName,
  type ListedRegistration,
  signsAfterLook,
  type SignsOfLife,
} from "../../../../lib/records/replicas/second_name.ts";

const called = { name: "billing", url: "http://here:1" };

function listed(
  name: string,
  registeredMs: number,
  heardMs?: number,
  host = "here",
): ListedRegistration {
  return {
    identity: {
      name,
      serviceId: `${name}-1`,
    } as ListedRegistration["identity"],
    endpoint: { host, port: 1, useTls: false },
    registeredAt: timestampOf(registeredMs),
    lastHeartbeat: heardMs === undefined ? undefined : timestampOf(heardMs),
  };
}

type Look = readonly ListedRegistration[];

function isSecondAfter(
  looks: readonly Look[],
  isHolderRegistered = true,
): boolean {
  const holder = {
    name: "archive",
    serviceId: isHolderRegistered ? "archive-1" : undefined,
  };
  let signs: SignsOfLife | undefined;
  for (const look of looks) signs = signsAfterLook(signs, called, holder, look);
  return isSecondName(signs);
}

const heardAt = (...times: (number | undefined)[]): Look[] =>
  times.map((ms) => [listed("billing", 1_000, ms), listed("archive", 2_000)]);
const newer = [listed("billing", 3_000), listed("archive", 2_000)];
const restored = [
  listed("billing", 3_000),
  listed("archive", 2_000, undefined, "there"),
];

const situations: readonly (readonly [string, readonly Look[], boolean])[] = [
  ["renewed twice", heardAt(5_000, 6_000, 7_000), true],
  [
    "renewed often, in short steps",
    heardAt(5_000, 5_200, 5_400, 5_600, 5_800),
    true,
  ],
  [
    "alive under another address of the holder",
    [5_000, 6_000, 7_000].map((ms) => [
      listed("billing", 1_000, ms),
      listed("archive", 2_000, ms, "there"),
    ]),
    true,
  ],
  ["registered after the holder", [newer, newer], true],
  ["seen once as newer", [newer], false],
  ["never renewed", heardAt(5_000, 5_001, 4_999, 5_001), false],
  ["a late heartbeat", heardAt(5_000, 9_000, 9_000, 9_050), false],
  ["new leaders", heardAt(5_000, undefined, 5_000, undefined, 5_000), false],
  ["a restore has the holder elsewhere", [restored, restored, restored], false],
  [
    "renewed at another address",
    [5_000, 6_000, 7_000].map((ms) => [listed("billing", 3_000, ms, "there")]),
    false,
  ],
  [
    "registered again and again",
    [5_000, 6_000, 7_000].map((ms) => [listed("billing", ms, ms)]),
    false,
  ],
];

Deno.test("only signs of life make a registration a second name", () => {
  for (const [name, looks, expected] of situations) {
    assertEquals(isSecondAfter(looks), expected, name);
  }
  assertEquals(
    isSecondAfter([newer, newer], false),
    false,
    "the holder has an old registration",
  );
});

const archive = { name: "archive", serviceId: "archive-1" };

Deno.test("only the usual loopback hosts are one address", () => {
  const billing = { name: "billing", url: "http://127.0.0.1:1" };
  const counts = ["localhost", "::1", "127.0.0.2"].map((host) =>
    signsAfterLook(undefined, billing, archive, [
      listed("billing", 3_000, undefined, "127.0.0.1"),
      listed("archive", 2_000, undefined, host),
    ])?.count
  );
  assertEquals(counts, [1, 1, 0]);
});

Deno.test("an answer under the own name counts only for its registration", () => {
  const counts = [2_999, 3_001].map((answeredMs) =>
    signsAfterLook(undefined, called, archive, newer, answeredMs)?.count
  );
  assertEquals(counts, [1, undefined]);
});
