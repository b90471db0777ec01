import { assertEquals, assertThrows } from "@std/assert";
import { ConveyorError } from "../../../../lib/base/errors.ts";
import {
  type AddressFacts,
  addressFor,
  OwnAddress,
} from "../../../../lib/router/members/own_address.ts";

const defaults: AddressFacts = {
  configured: "",
  raftAddr: "0.0.0.0:50052",
  newcomer: "http://10.0.0.2:50052",
  calledAt: "10.0.0.1:50051",
  useTls: false,
};
const near = { newcomer: "http://127.0.0.1:2" };

Deno.test("addressFor() uses the configured address, or the one at which a joining node has reached the router", () => {
  const cases: [Partial<AddressFacts>, string][] = [
    [{}, "http://10.0.0.1:50052"],
    [{ useTls: true, calledAt: "a.net:443" }, "https://a.net:50052"],
    [{ calledAt: "[fd00::1]:50051" }, "http://[fd00::1]:50052"],
    [{ configured: "http://a:1" }, "http://a:1"],
    [{ raftAddr: "10.1.1.1:7" }, "http://10.1.1.1:7"],
    [{ ...near, calledAt: "127.0.0.1:50051" }, "http://127.0.0.1:50052"],
    [{ ...near, raftAddr: "127.0.0.1:7" }, "http://127.0.0.1:7"],
    // A loopback address, from the time when the router was alone.
    [{ configured: "http://127.0.0.1:50052" }, "http://10.0.0.1:50052"],
    [
      { configured: "http://127.0.0.1:1", calledAt: "localhost:50051" },
      "http://127.0.0.1:1",
    ],
  ];
  for (const [facts, address] of cases) {
    assertEquals(addressFor({ ...defaults, ...facts }), address);
  }
});

Deno.test("addressFor() says how to solve an address that a joining node cannot dial", () => {
  const refused: Partial<AddressFacts>[] = [
    { calledAt: "127.0.0.1:50051" },
    { calledAt: "" },
    { raftAddr: "127.0.0.1:50052" },
  ];
  for (const facts of refused) {
    assertThrows(
      () => addressFor({ ...defaults, ...facts }),
      ConveyorError,
      "restart this router with --advertise-addr HOST:50052",
    );
  }
});

/** The address of router 1 in a cluster with these members, and a log of its changes. */
function ownAddress(configured: string, ...addresses: string[]) {
  const done: string[] = [];
  const members = addresses.map((address, at) => ({
    id: at + 1,
    address,
    removed: false,
  }));
  const own = new OwnAddress({
    nodeId: 1,
    useTls: false,
    configured,
    metadata: {
      members,
      changeMembership: ([change], address) => {
        done.push(`${change!.type} ${change!.nodeId} ${address}`);
        return Promise.resolve();
      },
    },
    listen: () => {
      done.push("listen");
      return Promise.resolve("0.0.0.0:50052");
    },
  });
  return { own, done };
}

Deno.test("OwnAddress starts to listen and announces its address before the first node joins", async () => {
  const { signal } = new AbortController();
  const join = (own: OwnAddress) =>
    own.openFor("http://10.0.0.2:1", "10.0.0.1:50051", signal);
  const alone = ownAddress("", "");
  await join(alone.own);
  assertEquals(alone.done, ["listen", "addNode 1 http://10.0.0.1:50052"]);
  const known = ownAddress("", "http://a:1", "http://b:1");
  await join(known.own);
  assertEquals(known.done, []);
});

Deno.test("OwnAddress changes to a new configured address while the router is alone", async () => {
  const { signal } = new AbortController();
  const alone = ownAddress("http://a:2", "http://a:1");
  await alone.own.announce(signal);
  assertEquals(alone.done, ["addNode 1 http://a:2"]);
  for (
    const { own, done } of [
      ownAddress("http://a:1", "http://a:1"),
      ownAddress("", "http://a:1"),
      ownAddress("http://a:2", "http://a:1", "http://b:1"),
    ]
  ) {
    await own.announce(signal);
    assertEquals(done, []);
  }
});
