/** Converts the Hello that opens a stream to bytes and back. */
import type { Codec } from "../../../../proto/codec.ts";
import type {
  Hello as ProtoHello,
  Timeline as ProtoTimeline,
} from "../../../../proto/messages/cluster.ts";
import { codecNamed } from "../../../../proto/schema.ts";
import { timelineTermsMax } from "../limits.ts";
import { exactNumber } from "./exact_number.ts";
import { emptyTimeline, type Timeline } from "./timeline.ts";
import type { Hello } from "./transport.ts";

const codec: Codec<ProtoHello> = codecNamed("conveyor.cluster.Hello");

/** Encodes a `conveyor.cluster.Hello`. */
export function encodeHello(hello: Hello): Uint8Array {
  return codec.encode({
    version: hello.version,
    clusterId: hello.clusterId,
    nodeId: BigInt(hello.nodeId),
    incarnation: BigInt(hello.incarnation),
    stream: BigInt(hello.stream),
    lastIndex: BigInt(hello.lastIndex),
    lastTerm: BigInt(hello.lastTerm),
    term: BigInt(hello.term),
    address: hello.address,
    memberAt: BigInt(hello.memberAt),
    storeId: hello.storeId,
    level: hello.level,
    run: hello.run,
    timeline: timelineMessage(hello.timeline),
    secretDigest: hello.secretDigest,
  });
}

/** Decodes a `conveyor.cluster.Hello`. */
export function decodeHello(bytes: Uint8Array): Hello {
  const hello = codec.decode(bytes);
  const exact = (
    field:
      | "nodeId"
      | "incarnation"
      | "stream"
      | "lastIndex"
      | "lastTerm"
      | "term"
      | "memberAt",
  ): number => exactNumber(`hello.${field}`, hello[field]);
  return {
    version: hello.version,
    clusterId: hello.clusterId,
    nodeId: exact("nodeId"),
    incarnation: exact("incarnation"),
    stream: exact("stream"),
    lastIndex: exact("lastIndex"),
    lastTerm: exact("lastTerm"),
    term: exact("term"),
    address: hello.address,
    memberAt: exact("memberAt"),
    storeId: hello.storeId,
    level: hello.level,
    run: hello.run ?? 0,
    timeline: hello.timeline ? timelineIn(hello.timeline) : emptyTimeline,
    ...hello.secretDigest && { secretDigest: hello.secretDigest },
  };
}

function timelineMessage({ starts, end }: Timeline): ProtoTimeline {
  return {
    starts: starts.map(({ index, term, atMs }) => ({
      index: BigInt(index),
      term: BigInt(term),
      atMs,
    })),
    end: BigInt(end),
  };
}

function timelineIn({ starts, end }: ProtoTimeline): Timeline {
  return {
    starts: starts.slice(-timelineTermsMax).map(({ index, term, atMs }) => ({
      index: exactNumber("hello.timeline.starts.index", index),
      term: exactNumber("hello.timeline.starts.term", term),
      atMs,
    })),
    end: exactNumber("hello.timeline.end", end),
  };
}
