/**
 * Clients of several routers, some of them lost. The reconnect timer of grpc-js outlives its channel, so
 * this file has no leak checks, like channel_reconnect_test.ts.
 */
import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { RouterChannel, routersMax } from "../../clients/router_channel.ts";
import { Code, ConveyorError } from "../../lib/base/errors.ts";
import { requestIdKey } from "../../lib/base/metadata_keys.ts";
import { notLeader } from "../../lib/core/cluster/consensus/not_leader.ts";
import { noQuorum } from "../../lib/core/cluster/consensus/refusal.ts";
import type { CallContext } from "../../lib/core/net/rpc/handler.ts";
import { adminService } from "../../proto/services.ts";
import { rejection } from "../fixtures/assertions/rejection.ts";
import { withSeed } from "../fixtures/seeded_random.ts";
import { type Served, served } from "../fixtures/net/served.ts";

const { enablePipeline } = adminService.methods;
const request = { pipelineId: "p" };
const unchecked = { sanitizeOps: false, sanitizeResources: false };
const retry = { initialBackoffMs: 1, maxAttempts: 8 };

interface Router extends Served {
  /** Ids of the requests that it got. */
  readonly ids: string[];
}

/** A router that answers with `answer`. */
async function router(
  answer: (context: CallContext) => void | Promise<void> = () => {},
): Promise<Router> {
  const ids: string[] = [];
  const server = await served(adminService, {
    enablePipeline: async (_request, context) => {
      const [id] = context.metadata[requestIdKey] ?? [];
      assert(id instanceof Uint8Array);
      ids.push(id.toHex());
      await answer(context);
      return { success: true };
    },
  });
  return { ...server, ids };
}

function leads(id: number, { url }: Served): ConveyorError {
  return notLeader({ id, address: url, removed: false });
}

Deno.test(
  "connect() uses the first available router, and fails with the reason if there is none",
  unchecked,
  async () => {
    const gone = await router();
    await gone[Symbol.asyncDispose]();
    await using here = await router();
    const options = { connectTimeoutMs: 1_000, retry };
    const channel = await RouterChannel.connect([gone.url, here.url], options);
    await channel.unary(enablePipeline, request);
    assertEquals(here.ids.length, 1);
    await channel.close();
    const error = await rejection(
      RouterChannel.connect([gone.url, "http://127.0.0.1:1"], options),
      Code.Unavailable,
    );
    assert(error.message.includes("any of 2 routers"), error.message);
    assert(error.message.includes(gone.url), error.message);
  },
);

Deno.test(
  "connect() names invalid router addresses",
  unchecked,
  async () => {
    for (
      const routers of [
        [],
        "router:1",
        ["http://a:1", "b:1"],
        Array.from({ length: routersMax + 1 }, (_, at) => `http://a:${at + 1}`),
        7 as never,
      ]
    ) {
      await rejection(RouterChannel.connect(routers), Code.InvalidArgument);
    }
  },
);

Deno.test(
  "unary() repeats a call at the next router with the same request id if the first is lost",
  unchecked,
  async () => {
    await using first = await router(() => {
      throw new ConveyorError(Code.Unavailable, "closing");
    });
    await using second = await router();
    const channel = await RouterChannel.connect([first.url, second.url]);
    await channel.unary(enablePipeline, request);
    assertEquals(first.ids.length, 1);
    assertEquals(second.ids, first.ids);
    // The next call goes to the same router, with a new id.
    await channel.unary(enablePipeline, request);
    assertEquals(first.ids.length, 1);
    assertNotEquals(second.ids[0], second.ids[1]);
    await channel.close();
  },
);

Deno.test(
  "unary() continues at another router when the process of the first is gone",
  unchecked,
  async () => {
    const first = await router();
    await using second = await router();
    const channel = await RouterChannel.connect([first.url, second.url]);
    await channel.unary(enablePipeline, request);
    await first[Symbol.asyncDispose]();
    await channel.unary(enablePipeline, request);
    assertEquals([first.ids.length, second.ids.length], [1, 1]);
    await channel.close();
  },
);

Deno.test(
  "unary() follows the leader hint of a router, also to an address that it did not know",
  unchecked,
  async () => {
    await using leader = await router();
    await using first = await router(() => {
      throw leads(3, leader);
    });
    await using second = await router();
    const channel = await RouterChannel.connect([first.url, second.url]);
    await channel.unary(enablePipeline, request);
    assertEquals(leader.ids, first.ids);
    assertEquals(second.ids, []);
    await channel.close();
  },
);

Deno.test(
  "unary() returns from an unreachable leader",
  unchecked,
  async () => {
    const gone = await router();
    await gone[Symbol.asyncDispose]();
    let asked = 0;
    await using only = await router(() => {
      if (++asked === 1) throw leads(3, gone);
    });
    const channel = await RouterChannel.connect(only.url, { retry });
    await channel.unary(enablePipeline, request);
    assertEquals(asked, 2);
    await channel.close();
  },
);

Deno.test(
  "unary() ignores a leader hint with an invalid or insecure address",
  unchecked,
  async () => {
    for (const address of ["https://127.0.0.1:1", "nonsense", ""]) {
      let asked = 0;
      await using only = await router(() => {
        if (++asked === 1) throw notLeader({ id: 2, address, removed: false });
      });
      const channel = await RouterChannel.connect(only.url, { retry });
      await channel.unary(enablePipeline, request);
      assertEquals(asked, 2);
      await channel.close();
    }
  },
);

Deno.test(
  "unary() never repeats a refused call, and keeps to its maximum of attempts",
  unchecked,
  async () => {
    await using refusing = await router(() => {
      throw new ConveyorError(Code.NotFound, "no such pipeline");
    });
    await using other = await router();
    const channel = await RouterChannel.connect([refusing.url, other.url]);
    await rejection(channel.unary(enablePipeline, request), Code.NotFound);
    assertEquals([refusing.ids.length, other.ids.length], [1, 0]);
    await channel.close();

    await using away = await router(() => {
      throw new ConveyorError(Code.Unavailable, "not now");
    });
    const bounded = await RouterChannel.connect([away.url, away.url]);
    await rejection(
      bounded.unary(enablePipeline, request, {
        retry: { maxAttempts: 3, initialBackoffMs: 1 },
      }),
      Code.Unavailable,
    );
    assertEquals(away.ids.length, 3);
    assertEquals(new Set(away.ids).size, 1);
    await bounded.close();
  },
);

Deno.test(
  "unary() ends with its signal, its deadline, or the client",
  unchecked,
  async () => {
    await using away = await router(() => {
      throw new ConveyorError(Code.Unavailable, "not now");
    });
    const slow = { retry: { maxAttempts: 100, initialBackoffMs: 20_000 } };
    const channel = await RouterChannel.connect(away.url, slow);
    const end = new AbortController();
    const canceled = rejection(
      channel.unary(enablePipeline, request, { signal: end.signal }),
      Code.Canceled,
    );
    const late = rejection(
      channel.unary(enablePipeline, request, { timeoutMs: 50 }),
      Code.Unavailable,
    );
    end.abort();
    await canceled;
    await late;
    const closed = rejection(
      channel.unary(enablePipeline, request),
      Code.Canceled,
    );
    await channel.close();
    await closed;
    await rejection(channel.unary(enablePipeline, request), Code.Canceled);
  },
);

Deno.test(
  "a failed call reports the answer of a router rather than that another one is unreachable",
  unchecked,
  async () => {
    await using leaderless = await router(() => {
      throw notLeader(undefined);
    });
    const gone = await router();
    await gone[Symbol.asyncDispose]();
    const channel = await RouterChannel.connect([leaderless.url, gone.url], {
      connectTimeoutMs: 1_000,
      retry: { initialBackoffMs: 1, maxAttempts: 2 },
    });
    const error = await rejection(
      channel.unary(enablePipeline, request),
      Code.Unavailable,
    );
    assert(error.message.includes("has no leader"), error.message);
    await channel.close();
  },
);

Deno.test(
  "a call that does not wait for a leader tries each router once, and succeeds if one has a leader",
  unchecked,
  async () => {
    const isLeaderless = { first: true, second: true };
    const answer = (name: keyof typeof isLeaderless) => () => {
      if (isLeaderless[name]) throw noQuorum(notLeader(undefined));
    };
    await using first = await router(answer("first"));
    await using second = await router(answer("second"));
    const channel = await RouterChannel.connect([first.url, second.url], {
      retry,
      waitsForLeader: false,
    });
    const call = () => channel.unary(enablePipeline, request);
    const error = await rejection(call(), Code.Unavailable);
    assert(error.message.includes("has no leader"), error.message);
    assertEquals([first.ids.length, second.ids.length], [1, 1]);
    isLeaderless.second = false;
    await call();
    assertEquals([first.ids.length, second.ids.length], [2, 2]);
    await channel.close();
    const patient = await RouterChannel.connect(first.url, { retry });
    await rejection(
      patient.unary(enablePipeline, request),
      Code.Unavailable,
    );
    assertEquals(first.ids.length, 2 + retry.maxAttempts);
    await patient.close();
  },
);

Deno.test(
  "clients with one list spread over its routers only with shuffle",
  unchecked,
  async () => {
    await using a = await router(), b = await router(), c = await router();
    const urls = Object.freeze([a.url, b.url, c.url]);
    const usedWith = async (options: { shuffle?: boolean }) => {
      const open = () => RouterChannel.open(urls, options);
      for (
        const channel of withSeed(1, () => Array.from({ length: 12 }, open))
      ) {
        assertEquals(channel.routers.toSorted(), urls.toSorted());
        await channel.unary(enablePipeline, request);
        await channel.close();
      }
      return [a, b, c].map(({ ids }) => ids.splice(0).length > 0);
    };
    assertEquals(await usedWith({}), [true, false, false]);
    assertEquals(await usedWith({ shuffle: true }), [true, true, true]);
    const error = await rejection(
      RouterChannel.connect(urls, { shuffle: "yes" as never }),
      Code.InvalidArgument,
    );
    assert(error.message.includes("shuffle"), error.message);
  },
);
