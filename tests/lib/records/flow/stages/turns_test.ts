import { assertEquals } from "@std/assert";
import { Turns } from "../../../../../lib/records/flow/stages/turns.ts";

Deno.test("Turns lets a lane forward only when all earlier records are finished", () => {
  const turns = new Turns(), forwarded = new Set<string>();
  const lane = (name: string) => ({
    finished: 0,
    forwardBefore(end: number): boolean {
      if (this.finished >= end) forwarded.add(`${name}${end}`);
      return this.finished >= end;
    },
    giveBack: () => false,
    pump: () => turns.pass(),
  });
  const [a, b] = [lane("a"), lane("b")];
  turns.add(a, 2);
  turns.add(b, 3);
  turns.add(a, 5);
  b.finished = 3;
  turns.pass();
  assertEquals([...forwarded], []);
  a.finished = 5;
  turns.pass();
  assertEquals([...forwarded], ["a2", "b3", "a5"]);
});

Deno.test("Turns divides the end of a backlog equally between all lanes", () => {
  const turns = new Turns(), taken = [];
  for (let queued = 8_000; queued > 0; queued -= taken.at(-1)!) {
    taken.push(Math.min(2_000, turns.shareOf(queued, 3)));
    turns.add({
      forwardBefore: () => false,
      giveBack: () => false,
      pump: () => {},
    }, 0);
  }
  assertEquals(taken, [2_000, 2_000, 2_000, 667, 667, 666]);
});
