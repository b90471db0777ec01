/**
 * Goal: whatever stops, moves and edits meet, each sink gets each part, and ends with the newest value of each key.
 * Method: each seed draws outages, blocked parts, and versions that give the same results. Records without parts must
 * arrive exactly once, unless an edit lies between two reads. An argument sets the number of seeds.
 */
import { assertEquals } from "@std/assert";
import { Shop } from "../../../../fixtures/flow/text_shop.ts";
import { testSeeds } from "../../../../fixtures/test_seed.ts";
import { Chance } from "../../../../simulation/chance.ts";

const versions = [
  "in words book, words mail",
  "in check words book, words mail",
  "in words check book, words enrich mail",
  "in words book, in f=words mail",
  "in words book:abcd, words f=check mail:abcd",
  "in words book:ab, words rest book, words mail",
];
const services = ["book", "mail", "check", "enrich", "words"];
const keys = [..."abcd"], keyOf = (text: string) => text[0];

function play(seed: number, story: string[]): void {
  const chance = new Chance(seed, "stops"), partsMax = chance.pick([1, 3]);
  const sinkLanes = chance.pick([1, 8]), parts: string[] = [];
  let shop = new Shop([], {
    isRead: true,
    replaces: "stage",
    keyOf,
    sinkLanes,
  });
  const tell = <T>(event: string, value: T) => {
    story.push(`${event} ${value}`);
    return value;
  };
  const record = () => {
    const own = chance.shuffled(keys).slice(0, 1 + chance.below(partsMax))
      .map((key) => `${key}${parts.length}`);
    parts.push(...own);
    return own.join("+");
  };
  /** A join keeps no order between its paths, so a run either has it throughout, or never. */
  const own = chance.happens(0.2) ? versions.slice(-1) : versions.slice(0, -1);
  let unread: string[] = [], mayRepeat = partsMax > 1;
  const read = (count: number) => {
    const texts = unread.splice(0, count);
    if (texts.length > 0) shop.send(tell("read", texts.join(" ")));
  };
  const end = (how: "stop" | "move") => {
    const edit = chance.happens(0.15) ? [chance.pick(own)] : [];
    const last = shop;
    mayRepeat ||= edit.length > 0;
    shop = last.end(how, ...tell(how, edit));
    unread = [...last.unsettled, ...unread];
  };
  const events = [
    () => end("stop"),
    () => end("move"),
    () => shop.apply(tell("apply", chance.pick(own))),
    () => shop.away = tell("away", services.filter(() => chance.happens(0.2))),
    () => {
      const part = `${chance.pick(keys)}${parts.length}`;
      shop.failing = tell("failing", [
        `${chance.pick(["book", "mail"])} ${part}`,
      ]);
    },
  ];
  shop.apply(tell("apply", chance.pick(own)));
  for (let step = 0; step < 12; step++) {
    chance.pick(events)();
    unread.push(record(), record());
    read(1 + chance.below(unread.length + 2));
  }
  read(Infinity);
  shop.assertEnd({});
  for (const sink of ["book", "mail"]) {
    const got = tell(sink, shop.gotBy(sink).split(" "));
    assertEquals(parts.filter((it) => !got.includes(it)), [], "lost");
    const newest = (all: string[]) =>
      keys.map((key) => all.findLast((it) => keyOf(it) === key));
    assertEquals(newest(got), newest(parts), "an old value has won");
    if (!mayRepeat) assertEquals(got.length, parts.length, "repeated");
  }
}

Deno.test("drawn stops, moves and edits lose no part, and let no old value win", () => {
  for (const seed of testSeeds(Number(Deno.args[0]) || 20)) {
    const story: string[] = [];
    try {
      play(seed, story);
    } catch (cause) {
      throw new Error([`SEED=${seed}`, ...story].join("\n"), { cause });
    }
  }
});
