import { assertEquals } from "@std/assert";
import { Offers } from "../../../../../lib/records/flow/admission/offers.ts";
import { offersMax } from "../../../../../lib/records/limits.ts";

function offered(...answers: bigint[]) {
  const offers = new Offers();
  for (const next of answers) offers.add("shop", "a:1", new Map([[0, next]]));
  const take = (peer: string, first: bigint, producerId = "") =>
    offers.take({ name: "shop", partition: 0, peer, first, producerId });
  return { offers, take };
}

Deno.test("Offers recognizes a producer by its connection, or by its first number", () => {
  assertEquals(offered(11n).take("a:1", 15n), "connection");
  assertEquals(offered(11n).take("a:1", 1n), undefined);
  assertEquals(offered(11n).take("b:1", 11n), "number");
  assertEquals(offered(11n).take("b:1", 15n), undefined);
  assertEquals(offered(11n, 41n).take("a:1", 11n), "connection");
  assertEquals(offered(11n, 41n).take("b:1", 11n), undefined);
});

Deno.test("Offers keeps an offer for its connection after a guess, and remembers who took it", () => {
  const { take } = offered(11n);
  assertEquals(take("b:1", 11n, "bob"), "number");
  assertEquals(take("a:1", 11n, "ann"), "connection");
  assertEquals(take("a:2", 20n, "ann"), "earlier");
  assertEquals(take("c:1", 11n, "cy"), undefined);
});

Deno.test("Offers is bounded, and a monitor displaces only its own answers", () => {
  const { offers, take } = offered(11n);
  for (let n = 0; n < offersMax; n++) offers.add("shop", "m:1", new Map());
  assertEquals(take("a:1", 11n), "connection");
  for (let n = 0; n < offersMax; n++) offers.add("shop", `p:${n}`, new Map());
  assertEquals(take("a:1", 11n), undefined);
});
