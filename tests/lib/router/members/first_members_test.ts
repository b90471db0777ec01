import { assertEquals, assertThrows } from "@std/assert";
import { ConveyorError } from "../../../../lib/base/errors.ts";
import {
  founderUrls,
  joinUrls,
  membersOf,
} from "../../../../lib/router/members/first_members.ts";
import type { RouterServerOptions } from "../../../../lib/router/router_options.ts";

const tls = { cert: "a certificate", key: "its key" };

Deno.test("membersOf() returns the peers, or only this node, with the addresses that others dial", () => {
  const cases: [RouterServerOptions, [number, string][]][] = [
    [{}, [[1, ""]]],
    [{ advertiseAddr: "a:1" }, [[1, "http://a:1"]]],
    [{ join: ["b:1"], raftAddr: "a:1" }, [[1, "http://a:1"]]],
    [{ peers: { 2: "b:1", 1: "https://a:1" } }, [
      [1, "https://a:1"],
      [2, "http://b:1"],
    ]],
    [{ peers: { 1: "a:1" }, advertiseAddr: "http://a:1" }, [[1, "http://a:1"]]],
    [
      { peers: { 1: "a:1", 2: "b:1" }, settings: { grpc: { tls } } },
      [[1, "https://a:1"], [2, "https://b:1"]],
    ],
  ];
  for (const [options, members] of cases) {
    assertEquals(
      membersOf(options, 1).map(({ id, address }) => [id, address]),
      members,
    );
  }
});

Deno.test("membersOf() refuses contradicting options, and addresses that others cannot dial", () => {
  const refused: [RouterServerOptions, string][] = [
    [
      { peers: { 1: "a:1" }, advertiseAddr: "b:1" },
      '"advertiseAddr": must be the address of this node in "peers", which is http://a:1',
    ],
    [
      { peers: { 1: "a:1", 2: "0.0.0.0:1" } },
      '"peers.2": must be an address that the other nodes can dial',
    ],
    [
      { join: ["a:1"], raftAddr: "[::]:1" },
      '"advertiseAddr": must be an address that the other nodes can dial',
    ],
    [{ join: ["a:1"] }, '"advertiseAddr": must be set for a node that joins'],
    [{ peers: { 2: "a:1" } }, '"peers": must include this node, which is 1'],
    [
      { peers: { 1: "a:1" }, join: ["b:1"] },
      '"join": must not be set together with "peers"',
    ],
  ];
  for (const [options, text] of refused) {
    assertThrows(() => membersOf(options, 1), ConveyorError, text);
  }
});

Deno.test("joinUrls() use TLS if the node does", () => {
  assertEquals(joinUrls({}), []);
  assertEquals(joinUrls({ join: ["a:1", "https://b:1"] }), [
    "http://a:1",
    "https://b:1",
  ]);
  assertEquals(joinUrls({ join: ["a:1"], settings: { grpc: { tls } } }), [
    "https://a:1",
  ]);
});

Deno.test("founderUrls() takes 1, 3 or 5 addresses, and no option that gives an id", () => {
  assertEquals(
    founderUrls({ founders: ["a:1"], settings: { grpc: { tls } } }),
    [
      "https://a:1",
    ],
  );
  const founders = ["a:1", "b:1", "c:1"], together = "must not be set together";
  const refused: [RouterServerOptions, string][] = [
    [{ founders: ["a:1", "b:1"] }, '"founders": must be 1, 3 or 5 different'],
    [{ founders: ["a:1", "b:1", "http://a:1"] }, "must be 1, 3 or 5 different"],
    [{ founders: ["0.0.0.0:1"] }, "an address that the other nodes can dial"],
    [{ founders, nodeId: 1 }, `"nodeId": ${together}`],
    [{ founders, peers: { 1: "a:1" } }, `"peers": ${together}`],
    [{ founders, join: ["a:1"] }, `"join": ${together}`],
  ];
  for (const [options, text] of refused) {
    assertThrows(() => founderUrls(options), ConveyorError, text);
  }
  assertThrows(
    () => membersOf({ founders }, 1),
    ConveyorError,
    "advertiseAddr",
  );
});
