/** Asks each thread of a process that runs with `--inspect`. A preloaded script would reach only the main thread. */
import { once } from "node:events";
import { abortable } from "../../../lib/base/abortable.ts";

interface Message {
  readonly id?: number;
  readonly sessionId?: string;
  readonly method?: string;
  readonly params?: { readonly sessionId: string };
  readonly result?: { readonly result?: { readonly value?: unknown } };
}

export class Inspector implements Disposable {
  readonly #socket: WebSocket;
  readonly #waiting = new Map<number, (answer: Message) => void>();
  readonly #workers = new Set<string>();
  #lastId = 0;

  private constructor(socket: WebSocket) {
    this.#socket = socket;
    socket.onmessage = ({ data }) => this.#receive(JSON.parse(data));
  }

  static async connect(port: number): Promise<Inspector> {
    const inspector = await Inspector.connectToMain(port);
    await inspector.attachWorkers();
    return inspector;
  }

  static async connectToMain(port: number): Promise<Inspector> {
    const [main] = await (await fetch(`http://127.0.0.1:${port}/json`)).json();
    const socket = new WebSocket(main.webSocketDebuggerUrl);
    await once(socket, "open");
    return new Inspector(socket);
  }

  async attachWorkers(): Promise<void> {
    const params = {
      autoAttach: true,
      flatten: true,
      waitForDebuggerOnStart: false,
    };
    await this.#call("main", "Target.setAutoAttach", params, 60_000);
  }

  /** "main", and the number of each Worker. */
  get threads(): string[] {
    return ["main", ...this.#workers];
  }

  async evaluate<T>(
    thread: string,
    expression: string,
    timeoutMs = 20_000,
  ): Promise<T> {
    const params = { expression, returnByValue: true };
    const answer = await this.#call(
      thread,
      "Runtime.evaluate",
      params,
      timeoutMs,
    );
    const value = answer.result?.result?.value;
    if (value === undefined) throw new Error(JSON.stringify(answer));
    return value as T;
  }

  /** Collects the garbage, and gives each live object the id that later heap snapshots show. */
  async trackObjects(thread: string): Promise<void> {
    const method = "HeapProfiler.startTrackingHeapObjects";
    const answer = await this.#call(thread, method, {}, 60_000);
    if (!answer.result) throw new Error(JSON.stringify(answer));
  }

  [Symbol.dispose](): void {
    this.#socket.close();
  }

  #call(
    thread: string,
    method: string,
    params: object,
    timeoutMs: number,
  ): Promise<Message> {
    const id = ++this.#lastId;
    const { promise, resolve } = Promise.withResolvers<Message>();
    this.#waiting.set(id, resolve);
    const sessionId = thread === "main" ? undefined : thread;
    this.#socket.send(JSON.stringify({ id, sessionId, method, params }));
    return abortable(promise, AbortSignal.timeout(timeoutMs))
      .catch(() => {
        // Deno does not report the end of a Worker. If it was only slow, its answer adds it again.
        this.#workers.delete(thread);
        throw new Error("the thread has ended, or is slow");
      })
      .finally(() => this.#waiting.delete(id));
  }

  #receive(message: Message): void {
    const { id, method, params, sessionId } = message;
    if (sessionId) this.#workers.add(sessionId);
    if (id !== undefined) this.#waiting.get(id)?.(message);
    else if (method === "Target.attachedToTarget") {
      this.#workers.add(params!.sessionId);
    }
  }
}
