import { assert, assertEquals } from "@std/assert";
import { cachedZonesMax } from "../../../../../lib/core/topology/expressions/expression_times.ts";
import { environment } from "../../../../../lib/core/topology/expressions/expression_environment.ts";
import { inspectExpression } from "../../../../../lib/core/topology/expressions/expression_tree.ts";
import { checkExpressions as check } from "../../../../fixtures/flow/expressions.ts";

/** The value or the error of an expression. */
function valueOf(source: string): string {
  const program = environment.parse(source);
  inspectExpression(program.ast);
  try {
    return `${program()}`;
  } catch (error) {
    return (error as Error).message;
  }
}

function onMachineIn(zone: string, test: () => void): void {
  const before = process.env["TZ"];
  const ownZone = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  // Unlike Deno.env, process.env also resets the zone that V8 has cached.
  process.env["TZ"] = zone;
  try {
    assertEquals(new Intl.DateTimeFormat().resolvedOptions().timeZone, zone);
    test();
  } finally {
    process.env["TZ"] = before ?? ownZone;
    if (before === undefined) delete process.env["TZ"];
  }
}

const getters: Record<string, (time: Temporal.ZonedDateTime) => number> = {
  getFullYear: (time) => time.year,
  getMonth: (time) => time.month - 1,
  getDate: (time) => time.day,
  getDayOfMonth: (time) => time.day - 1,
  getDayOfWeek: (time) => time.dayOfWeek % 7,
  getDayOfYear: (time) => time.dayOfYear - 1,
  getHours: (time) => time.hour,
  getMinutes: (time) => time.minute,
  getSeconds: (time) => time.second,
  getMilliseconds: (time) => time.millisecond,
};
const zones = [
  "UTC",
  "Europe/Berlin",
  "America/New_York",
  "Australia/Lord_Howe",
  "Pacific/Kiritimati",
];
const times = [
  "2026-07-31T23:00:00.123Z",
  "2024-12-31T23:59:59.999Z",
  "2024-02-29T12:00:00Z",
  // Berlin's clocks skip the hour that these have in UTC and in New York.
  "2026-03-29T02:30:00Z",
  "2026-03-29T06:30:00Z",
  "2026-03-29T00:59:59Z",
  "2026-03-29T01:00:00Z",
  // New York's clocks skip this hour, and Berlin's repeat the next.
  "2026-03-08T02:30:00Z",
  "2026-10-25T00:30:00Z",
  "2026-10-25T01:30:00Z",
  // Offsets had seconds.
  "1880-01-01T00:00:00.500Z",
  "0050-06-01T00:00:00Z",
  "9999-12-31T00:00:00Z",
];

/** Each getter on each time, without a zone and in each zone, with Temporal's value. */
function getterCalls(): [string, string][] {
  return times.flatMap((time) =>
    [undefined, ...zones, "+05:45", "-00:30"].flatMap((zone) => {
      const local = Temporal.Instant.from(time)
        .toZonedDateTimeISO(zone ?? "UTC");
      return Object.entries(getters).map(([name, get]): [string, string] => [
        `timestamp('${time}').${name}(${zone ? `'${zone}'` : ""})`,
        `${get(local)}`,
      ]);
    })
  );
}

Deno.test("no getter of times depends on the machine's zone", () => {
  const calls = getterCalls();
  for (const zone of zones) {
    onMachineIn(zone, () => {
      for (const [source, value] of calls) {
        assertEquals(valueOf(source), value, `${source} with TZ=${zone}`);
      }
    });
  }
});

Deno.test("the getters fail on an unknown zone, and give the whole length of a duration", () => {
  for (const name of Object.keys(getters)) {
    const inZone = (zone: string) =>
      `timestamp(0).${name}(dyn('${zone}')) >= 0`;
    check("fails", ["", "Mars/Olympus", "02:00"].map(inZone));
    check(true, ["europe/berlin", "CET"].map(inZone));
  }
  const lengthsOf = (text: string) =>
    ["Hours", "Minutes", "Seconds", "Milliseconds"]
      .map((unit) => valueOf(`duration('${text}').get${unit}()`)).join();
  assertEquals(lengthsOf("3723.5s"), "1,62,3723,3723500");
  assertEquals(lengthsOf("-3723.5s"), "-1,-62,-3723,-3723500");
});

Deno.test("timestamp() reads a long fraction with an offset", () => {
  const texts = [
    "2026-07-31T08:00:00.012345678+00:00",
    "2026-07-31T10:00:00.012345678+02:00",
    "2026-07-31T01:00:00.012345678-07:00",
    "2026-07-31 13:30:00.012345678+05:30",
    "2026-07-31 10:00:00.012345678+02",
    "2026-07-31T08:00:00.012345678901Z",
  ];
  const expected = "'2026-07-31T08:00:00.012345678Z'";
  onMachineIn("Europe/Berlin", () =>
    check(
      true,
      texts.flatMap((text) => [
        `string(timestamp('${text}')) == ${expected}`,
        `['${text}'].all(x, timestamp(dyn(x)) == timestamp(${expected}))`,
      ]),
    ));
});

Deno.test("comparisons and differences of times keep nanoseconds", () => {
  const early = "timestamp('2026-07-31T08:00:00Z')";
  const late = "timestamp('2026-07-31T08:00:00.000000001Z')";
  const year = "duration('8760h')";
  check(true, [
    `${early} < ${late} && ${late} > ${early} && ${early} != ${late}`,
    `!(${early} >= ${late} || ${late} <= ${early} || ${early} in [${late}])`,
    `${late} - ${early} == duration('1ns')`,
    `${early} - ${late} == duration('-1ns')`,
    `${early} + duration('1ns') == ${late}`,
    `duration('1ns') + ${early} == ${late}`,
    `${late} - duration('1ns') == ${early}`,
    `${late} + ${year} - ${early} > ${year}`,
    "duration('-0.5s') + duration('0.25s') == duration('0s') - duration('0.25s')",
    `type(${early}) == google.protobuf.Timestamp`,
    `type(${year}) == google.protobuf.Duration`,
  ]);
  check("fails", [`timestamp('9999-12-31T00:00:00Z') + ${year} > ${early}`]);
});

/** The number of formatters that `getHours` makes for these zones. */
function formattersFor(zones: readonly string[]): number {
  const { DateTimeFormat } = Intl;
  let made = 0;
  Intl.DateTimeFormat = new Proxy(DateTimeFormat, {
    construct: (target, args) => {
      made++;
      return new target(...args);
    },
  });
  try {
    for (const zone of zones) valueOf(`timestamp(0).getHours('${zone}')`);
  } finally {
    Intl.DateTimeFormat = DateTimeFormat;
  }
  return made;
}

Deno.test("a zone has one formatter, until there are too many zones", () => {
  assertEquals(formattersFor(Array(50).fill("Asia/Tokyo")), 1);
  assert(Intl.supportedValuesOf("timeZone").length < cachedZonesMax);
  const offsets = Array.from(
    { length: cachedZonesMax },
    (_, minutes) =>
      `+${new Date(minutes * 60_000).toISOString().slice(11, 16)}`,
  );
  formattersFor(offsets);
  assertEquals(formattersFor(["Asia/Tokyo"]), 1);
});

Deno.test("timestamp() reads a time without a zone as UTC", () => {
  onMachineIn("Europe/Berlin", () => {
    for (const time of ["T08:00:00", " 08:00:00", "T08:00:00.000000"]) {
      const value = valueOf(`timestamp("2026-07-31${time}")`);
      assertEquals(value, "2026-07-31T08:00:00Z");
    }
  });
});
