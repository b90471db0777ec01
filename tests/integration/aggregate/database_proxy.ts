/** A proxy before PostgreSQL or MySQL that acts at a chosen step of a write of totals. */
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { until } from "../../fixtures/time/until.ts";
import type { Database } from "../replace/databases.ts";

export type Step = "load" | "save" | "commit";

/** The commit of new tables is no step. */
function stepOf(request: string, before: Step | undefined): Step | undefined {
  if (request.includes("as has_pages")) return "load";
  if (request.includes("set definition =")) return "save";
  if (before === "save" && request.includes("commit")) return "commit";
}

export class DatabaseProxy extends TcpProxy {
  /** The options of a sink that goes through this proxy, without TLS. */
  readonly options: { readonly url: string };
  readonly connector: Database["connector"];
  /** The last request of each client, until its answer begins. */
  readonly #requests = new WeakMap<object, string>();
  readonly #steps = new WeakMap<object, Step | undefined>();
  readonly #acts = new Map<Step, () => void>();
  #holdWords: string | undefined;

  constructor({ connector, options }: Database) {
    const url = new URL(Object(options).url);
    super(Number(url.port));
    url.port = `${this.port}`;
    url.search = connector === "postgres"
      ? "sslmode=disable"
      : "ssl-mode=disabled&allowPublicKeyRetrieval=true";
    this.connector = connector;
    this.options = { url: url.href };
    this.tamper = (bytes, _, client) => {
      const start = this.#requests.get(client) ?? "";
      const request = start + new TextDecoder().decode(bytes);
      this.#requests.set(client, request);
      if (!this.#holdWords || !request.includes(this.#holdWords)) return;
      this.#holdWords = undefined;
      this.hold();
    };
    this.tamperAnswers = (_bytes, _at, client) => this.#onAnswer(client);
  }

  /** Runs `act` when the server next answers this step, before the client knows. Fails if that never happens. */
  atAnswer(step: Step, act: () => void): Promise<void> {
    this.#acts.set(step, act);
    return until(() => !this.#acts.has(step));
  }

  /** Holds all traffic after the next piece of a request with these words. The server lacks the rest of a long one. */
  holdAfter(words: string): Promise<void> {
    this.#holdWords = words;
    return until(() => !this.#holdWords);
  }

  /** Cuts the next connection on which the server has committed. */
  loseCommitAnswer(): Promise<void> {
    return this.atAnswer("commit", () => {
      throw new Error("The answer is lost");
    });
  }

  #onAnswer(client: object): void {
    const request = this.#requests.get(client);
    if (request === undefined) return;
    const step = stepOf(request, this.#steps.get(client));
    this.#requests.delete(client);
    this.#steps.set(client, step);
    if (!step) return;
    const act = this.#acts.get(step);
    this.#acts.delete(step);
    act?.();
  }
}
