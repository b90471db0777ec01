import { assertEquals, assertMatch } from "@std/assert";
import { HttpCrowd } from "../../../lib/base/http_crowd.ts";

function crowdOfTwo() {
  const closed: string[] = [];
  const crowd = new HttpCrowd({
    clientsMax: 2,
    reserve: 1,
    isUrgent: (path) => path === "/healthz",
    refused: () => {},
  });
  const connect = (name: string) => {
    const connection = { destroy: () => void closed.push(name) };
    crowd.connected(connection);
    return connection;
  };
  return { crowd, closed, connect };
}

Deno.test("HttpCrowd counts a connection as idle only after its last request", () => {
  const { crowd, closed, connect } = crowdOfTwo(), busy = connect("busy");
  for (const path of "ab") crowd.requestBegins(busy, `http://a/${path}`);
  crowd.requestEnded(busy);
  for (const name of "abc") connect(name);
  assertEquals(closed, ["a"]);
  crowd.requestEnded(busy);
  for (const name of "de") connect(name);
  assertEquals(closed, ["a", "b", "c", "busy"]);
});

Deno.test("HttpCrowd bounds urgent requests too, and frees the room of a connection that has gone", () => {
  const { crowd, connect } = crowdOfTwo(), one = connect("one");
  const probe = () => crowd.requestBegins(one, "http://a/healthz?b");
  assertEquals([probe(), probe(), probe()], [undefined, undefined, undefined]);
  assertMatch(probe()!, /allows 2 open requests/);
  crowd.disconnected(one);
  crowd.requestEnded(one);
  crowd.requestEnded(one);
  assertEquals(crowd.requestBegins(connect("two"), "http://a/"), undefined);
});
