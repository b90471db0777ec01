/**
 * A read ends before the microtask that sends its last acks to the Worker. That happens if the answers of several
 * calls come close together: one answer wakes the read, and the next one settles its last record.
 */
import { assertEquals } from "@std/assert";
import { SourceAcks } from "../../../lib/router/hosting/stages/source_acks.ts";
import { RouterServer } from "../../../lib/router/router_server.ts";
import { TestRouter } from "../../fixtures/routers/test_router.ts";
import { TwoSinks, upTo } from "../../fixtures/routers/two_sinks.ts";

/** The microtasks of acks wait until the disposal. */
function lateAcks(): Disposable {
  const { prototype } = SourceAcks, { add } = prototype;
  const { queueMicrotask } = globalThis, waiting: (() => void)[] = [];
  prototype.add = function (ack) {
    globalThis.queueMicrotask = (work) => void waiting.push(work);
    try {
      add.call(this, ack);
    } finally {
      globalThis.queueMicrotask = queueMicrotask;
    }
  };
  return {
    [Symbol.dispose]() {
      prototype.add = add;
      for (const work of waiting) work();
    },
  };
}

/** A router in this process, whose stop waits for all records. */
class DrainingRouter extends TestRouter {
  #server: RouterServer | undefined;

  constructor() {
    super();
  }

  async start(): Promise<void> {
    this.#server = new RouterServer({
      grpcAddr: "127.0.0.1:0",
      httpAddr: "",
      dataDir: `${this.folder}/data`,
      settings: { drainTimeoutMs: 300_000 },
    });
    this.url = `http://${(await this.#server.start()).grpc}`;
  }

  async stop(): Promise<void> {
    await this.#server?.close();
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    await Deno.remove(this.folder, { recursive: true });
  }
}

const pipelines = { "a file": {}, "a buffer": { buffer: "disk" } };

for (const [name, pipeline] of Object.entries(pipelines)) {
  Deno.test(`a clean restart repeats nothing of ${name} whose last acks are late`, async () => {
    await using stack = new AsyncDisposableStack();
    await using router = new DrainingRouter();
    await router.start();
    // The sinks outlast the router, whose drain needs their answers.
    const shop = stack.use(await TwoSinks.start(router, "shop"));
    await shop.apply(shop.file(), pipeline);
    {
      using _late = lateAcks();
      shop.put(4);
      await shop.mended(4);
      await router.stop();
    }
    await router.start();
    shop.put(4);
    assertEquals(await shop.mended(8), [upTo(8), upTo(8)]);
  });
}
