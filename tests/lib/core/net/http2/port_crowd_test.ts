import { assert, assertEquals } from "@std/assert";
import {
  PortCrowd,
  surplusConnectionsMax,
} from "../../../../../lib/core/net/http2/port_crowd.ts";

function port() {
  const dropped: number[] = [];
  const crowd = new PortCrowd({
    connectionsMax: 2,
    isUrgent: (path) => path === "/raft",
    refused: () => {},
  });
  let count = 0;
  const dial = () => {
    const number = count++;
    const connection = { calls: 1, destroy: () => dropped.push(number) };
    crowd.connected(connection);
    return connection;
  };
  return { crowd, dial, dropped };
}

Deno.test("PortCrowd refuses a connection above the bound, keeps a reserve for routers, and frees the place of one that ends", () => {
  const { crowd, dial } = port();
  const [first, , third, fourth, fifth] = Array.from({ length: 5 }, dial);
  assertEquals(crowd.callBegins(first!, "/push"), undefined);
  assertEquals(
    crowd.callBegins(third!, "/push"),
    "The memory limit allows 2 connections at this port",
  );
  assertEquals(crowd.callBegins(fourth!, "/raft"), undefined);
  assertEquals(crowd.callBegins(fourth!, "/push"), undefined);
  assert(crowd.callBegins(fifth!, "/raft"));
  crowd.disconnected(first!);
  crowd.disconnected(fourth!);
  assertEquals(crowd.callBegins(third!, "/push"), undefined);
});

Deno.test("PortCrowd drops the oldest surplus connection, so silent ones cannot shut a router out", () => {
  const { crowd, dial, dropped } = port();
  Array.from({ length: 2 + surplusConnectionsMax + 1 }, dial);
  assertEquals(crowd.callBegins(dial(), "/raft"), undefined);
  assertEquals(dropped, [2, 3]);
});

Deno.test("PortCrowd refuses calls above the bound, but not the first ones of a connection", () => {
  const { crowd, dial } = port();
  const [busy, quiet] = [dial(), dial()];
  while (busy.calls < 100 && !crowd.callBegins(busy, "/push")) busy.calls++;
  assertEquals(busy.calls - 1, 8);
  crowd.callEnded();
  assertEquals(crowd.callBegins(busy, "/push"), undefined);
  assertEquals(crowd.callBegins(busy, "/raft"), undefined);
  assertEquals(crowd.callBegins(quiet, "/push"), undefined);
});
