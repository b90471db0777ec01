/** The process of a function with `hosts` or `every`. Deno permits it these hosts, also for each redirect. */
import type { LateCause } from "../base/gateway.ts";
import { Code, ConveyorError, UnansweredError } from "../base/errors.ts";
import { permittedVariable } from "../base/permissions.ts";
import { proxiesIn } from "../base/proxies.ts";
import { viewOf } from "../core/records/byte_writer.ts";
import { malformedAnswer } from "../core/records/function_answer.ts";
import type { FunctionSettings } from "../core/topology/types.ts";
import type { FunctionConsole } from "./function_console.ts";
import { type Crash, FunctionProcess } from "./function_process.ts";
import { networkProgram } from "./network_bundle.ts";
import type {
  NetworkSetup,
  Note,
  PageRequest,
  Reply,
  Steering,
} from "./network_protocol.ts";
import { callOrder } from "./call_order.ts";
import { systemClock } from "../base/clock.ts";

/** Time of one call of a function with requests. After it, the process is killed. */
const functionRequestsMsMax = 3_600_000;

/** The runtime needs these to reach servers as the router does. The function cannot read them. */
const variables = [
  ...["DENO_CERT", "DENO_TLS_CA_STORE", "SSL_CERT_FILE", "SSL_CERT_DIR"],
  ...["HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"],
  ...["http_proxy", "https_proxy", "no_proxy"],
];

export class NetworkProcess extends FunctionProcess {
  readonly #output: FunctionConsole;
  readonly #lostAnswer: (cause: LateCause) => void;

  /** The caller has checked that the operator grants the hosts. `lostAnswer` is called if a server can still apply a write. */
  constructor(
    settings: Pick<FunctionSettings, "code" | "timeoutMs" | "memoryMib">,
    setup: NetworkSetup,
    output: FunctionConsole,
    lostAnswer: (cause: LateCause) => void = () => {},
  ) {
    const isOpen = setup.hosts.length > 0 && !setup.standIns;
    const env: Record<string, string> = Object.fromEntries(
      variables.flatMap((name) => {
        const value = permittedVariable(name);
        return value === undefined ? [] : [[name, value]];
      }),
    );
    const proxies = isOpen ? proxiesIn((name) => env[name]) : undefined;
    super(settings, output, {
      frames: [networkProgram, JSON.stringify({ ...setup, proxies })],
      flags: isOpen ? [`--allow-net=${setup.hosts}`] : [],
      env,
      silenceMs: functionRequestsMsMax,
    });
    this.#output = output;
    this.#lostAnswer = lostAnswer;
  }

  /** Rejects with Unavailable if the first record must wait for a server. */
  override async run(
    request: Uint8Array,
    order?: Steering,
  ): Promise<Uint8Array | Crash> {
    const reply = await this.#ask(request, order);
    return "body" in reply ? reply.body.slice() : reply;
  }

  /** Rejects with Unavailable in an outage, and with FailedPrecondition if the function fails. */
  async page(request: PageRequest): Promise<Reply> {
    const json = new TextEncoder().encode(JSON.stringify(request));
    const reply = await this.#ask(json);
    if ("body" in reply) return reply;
    throw new ConveyorError(Code.FailedPrecondition, reply.message);
  }

  /** Answers the questions of the process until it replies. */
  async #converse(
    request: Uint8Array,
    order: Steering = callOrder,
  ): Promise<Reply | Crash> {
    const endMs = systemClock.monotonicMs() + functionRequestsMsMax;
    for (let message = request;;) {
      const answer = await super.run(message);
      if (!(answer instanceof Uint8Array)) return answer;
      const reply = replyIn(answer);
      const { state } = reply.note;
      if (!state) return reply;
      if (systemClock.monotonicMs() > endMs) await this.close();
      message = new TextEncoder().encode(JSON.stringify(order(state)));
    }
  }

  async #ask(request: Uint8Array, order?: Steering): Promise<Reply | Crash> {
    const reply = await this.#converse(request, order);
    this.hasOpenRecords = "note" in reply && reply.note.isOpen === true;
    if (!("note" in reply)) {
      if (this.#output.effect !== "reads") this.#lostAnswer("lost");
      return reply;
    }
    this.#output.raiseEffect(reply.note.effect);
    if (reply.note.lateCause) this.#lostAnswer(reply.note.lateCause);
    if (!reply.note.failure) return reply;
    const { message, isOutage, retryDelayMs, isStuck } = reply.note.failure;
    if (isStuck) await this.close();
    throw isOutage
      ? new UnansweredError("refused", Code.Unavailable, `${message}`, {
        retryDelayMs: Number(retryDelayMs) || undefined,
      })
      : new ConveyorError(Code.FailedPrecondition, `${message}`);
  }
}

function replyIn(bytes: Uint8Array): Reply {
  try {
    const end = bytes.length - 4;
    const start = end - viewOf(bytes).getUint32(end, true);
    const json = new TextDecoder().decode(bytes.subarray(start, end));
    const note: Note = { ...JSON.parse(json) };
    return { body: bytes.subarray(0, start), note };
  } catch (cause) {
    throw malformedAnswer(cause);
  }
}
