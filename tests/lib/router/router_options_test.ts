import { assertEquals, assertThrows } from "@std/assert";
import { ConveyorError } from "../../../lib/base/errors.ts";
import {
  reachedAt,
  resolveRouterOptions,
  type RouterServerOptions,
} from "../../../lib/router/router_options.ts";

Deno.test("reachedAt() uses the host that other nodes know if the router listens on all interfaces", () => {
  const own = "http://10.0.0.2:50052";
  assertEquals(reachedAt("0.0.0.0:50051", own), "10.0.0.2:50051");
  assertEquals(reachedAt("[::]:50051", own), "10.0.0.2:50051");
  assertEquals(reachedAt("10.1.1.1:50051", own), "10.1.1.1:50051");
  assertEquals(reachedAt("0.0.0.0:50051", ""), "0.0.0.0:50051");
});

Deno.test("resolveRouterOptions() names the invalid option, and the one that it contradicts", () => {
  const refused: [RouterServerOptions, string][] = [
    [{ grpcAddr: "x" }, '"grpcAddr": must be "host:port"'],
    [{ raftAddr: "x" }, '"raftAddr": must be "host:port"'],
    [{ httpAddr: "unix:/run/x" }, '"httpAddr": must be "host:port"'],
    [
      { grpcAddr: "a:1", httpAddr: "a:1" },
      '"httpAddr": must differ from "grpcAddr", found "a:1"',
    ],
    [
      { grpcAddr: "a:1", raftAddr: "a:1", advertiseAddr: "a:1" },
      '"raftAddr": must differ from "grpcAddr", found "a:1"',
    ],
    [
      { settings: { grpc: { messageBytesMax: 1_000 } } },
      '"messageBytesMax": must be an integer from 2097152',
    ],
    [
      { settings: { grpc: { tls: { cert: "c", key: "k" } } } },
      '"tls.cert": must contain certificates as PEM',
    ],
  ];
  for (const [options, text] of refused) {
    assertThrows(() => resolveRouterOptions(options), ConveyorError, text);
  }
});

Deno.test("resolveRouterOptions() allows two free ports, and ignores the address of a server that does not listen", () => {
  resolveRouterOptions({ grpcAddr: "[::1]:0", httpAddr: "[::1]:0" });
  resolveRouterOptions({
    grpcAddr: "[::1]:1",
    raftAddr: "[::1]:1",
    httpAddr: "",
  });
});
