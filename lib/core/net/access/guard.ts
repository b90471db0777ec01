/**
 * The certificates and tokens of one router or sidecar. Its servers and connections all get them
 * from here, so one call renews them everywhere.
 */
import { isLocalAddress } from "../../../base/address_forms.ts";
import { systemClock } from "../../../base/clock.ts";
import { notAccepted } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import { booleanOption, requiredObject } from "../../../base/options.ts";
import {
  type HttpContent,
  HttpServer,
  isProbePath,
} from "../../monitoring/http_server.ts";
import { type Metric, single } from "../../monitoring/sample.ts";
import {
  clientTlsNames,
  type ClientTlsOptions,
  requireToken,
} from "../channel_options.ts";
import { expiryReminderMs } from "../limits.ts";
import { type Dial, dialOf } from "../rpc/dial.ts";
import { httpBounds } from "../rpc/port_bounds.ts";
import type { RpcServer } from "../rpc/server.ts";
import {
  requireServerTls,
  type RpcServerOptions,
  type ServerTlsOptions,
} from "../rpc/server_options.ts";
import {
  expiriesOf,
  type Expiry,
  expiryMetric,
  warnOfExpiries,
} from "../tls/expiry.ts";
import {
  Access,
  accessNames,
  type AccessOptions,
  waiverOption,
} from "./access.ts";
import { CallGate, type LimitedCaller, type OtherCall } from "./call_gate.ts";
import {
  type Exposed,
  exposureRefusal,
  type Protection,
  protectionOf,
} from "./exposure.ts";
import {
  type PlaintextRule,
  plaintextRuleKey,
  plaintextRuleOf,
} from "./plaintext_services.ts";
import { refuseUnknownOptions } from "../../../base/unknown_options.ts";

/** New certificates and tokens for a running router or sidecar. An absent item stays as it is. */
export interface Renewal {
  /** Replaces `settings.grpc.tls`. */
  readonly tls?: ServerTlsOptions;
  /** Replaces the given items of `settings.dialTls`. */
  readonly dialTls?: ClientTlsOptions;
  /** Replaces `settings.access.tokens`. An invalid line gives no role, and the other lines apply. */
  readonly tokens?: string;
  /** Why the tokens cannot be read. The old ones stay in use, and a problem is open until `tokens` are given. */
  readonly tokensUnread?: string;
  /** Replaces `settings.access.nodeToken`. */
  readonly nodeToken?: string;
}

/** The settings that routers and sidecars share. */
export interface GuardSettings {
  readonly grpc?: RpcServerOptions;
  readonly dialTls?: ClientTlsOptions;
  readonly access?: AccessOptions;
}

export class Guard {
  readonly access: Access;
  /** Always has the current certificate and token, also in a shallow copy. */
  readonly dial: Dial;
  readonly protection: Protection;
  readonly plaintextRule: PlaintextRule;
  readonly #gate: CallGate | undefined;
  readonly #servers: (RpcServer | HttpServer)[] = [];
  #grpc: RpcServerOptions;
  #dialTls: ClientTlsOptions | undefined;
  #nodeToken: string | undefined;
  #tokensUnread: string | undefined;
  #expiries: readonly Expiry[] = [];
  #reminder: ReturnType<typeof setInterval> | undefined;

  /** Checks the settings. InvalidArgument names the invalid one. */
  constructor({ grpc = {}, dialTls, access }: GuardSettings) {
    refuseUnknownOptions("access", access, accessNames);
    refuseUnknownOptions("dialTls", dialTls, clientTlsNames);
    this.access = new Access(access);
    if (this.access.hasTokens) this.#gate = new CallGate(this.access);
    if (grpc.tls !== undefined) requireServerTls(grpc.tls);
    waiverOption("tlsDisabled", access, { "tls.cert": grpc.tls });
    if (access?.nodeToken !== undefined) this.#setNodeToken(access.nodeToken);
    this.protection = protectionOf({ grpc, ...access && { access } });
    booleanOption(
      "access.unencryptedServices",
      access?.unencryptedServices,
      false,
    );
    this.plaintextRule = plaintextRuleOf({ grpc, ...access && { access } });
    this.#grpc = grpc;
    this.#dialTls = dialTls;
    this.dial = {
      ...dialOf(dialTls, grpc.tls),
      ...grpc.tls && { [plaintextRuleKey]: this.plaintextRule },
      ...this.#nodeToken ? { bearerToken: () => this.#nodeToken! } : {},
    };
  }

  /** True if no token and no certificate says who calls, and the operator has not waived them. */
  get asksForOwner(): boolean {
    return this.protection.tokens === "off";
  }

  /** Throws InvalidArgument if routers with the same settings would refuse this one. */
  requireNodeRole(): void {
    if (!this.access.isRequired) return;
    if (this.#nodeToken || this.#grpc.tls?.clientCa) return;
    throw notAccepted(
      "access.nodeToken",
      "must be set in a cluster that requires tokens, or the routers refuse each other",
    );
  }

  /** Gives `make` what a server needs, and renews the certificates of that server from now on. */
  keep(
    make: (options: RpcServerOptions, gate: CallGate | undefined) => RpcServer,
  ): RpcServer {
    const server = make(this.#grpc, this.#gate);
    this.#servers.push(server);
    return server;
  }

  /** Opens the HTTP port. Beyond loopback, it has the certificate of the gRPC ports. */
  async listenHttp(
    address: string,
    content: Omit<HttpContent, "access">,
    sockets?: readonly string[],
  ): Promise<HttpServer> {
    const tls = isLocalAddress(address) ? undefined : this.#grpc.tls;
    const bounds = httpBounds(log, tls !== undefined, isProbePath);
    const server = await HttpServer.listen(
      address,
      { ...content, access: this.access },
      { option: "httpAddr", sockets, tls, bounds },
    );
    this.#servers.push(server);
    return server;
  }

  /** Throws InvalidArgument if other machines would reach one of the addresses without protection. */
  protect(addresses: readonly Exposed[]): void {
    const refusal = exposureRefusal(addresses, this.protection);
    if (refusal !== undefined) throw refusal;
    const { hasTokens, tokensDisabled } = this.access;
    const isHttpExposed = addresses.some(({ address, isHttp }) =>
      isHttp && !isLocalAddress(address)
    );
    // The certificates of clients do not guard the HTTP port.
    if (isHttpExposed && !hasTokens && !tokensDisabled) {
      this.access.closeMetrics();
    }
  }

  /** Warns of expiring certificates until `close`. */
  start(): void {
    this.#checkExpiries();
    if (this.#expiries.length === 0) return;
    this.#reminder = setInterval(() => this.#checkExpiries(), expiryReminderMs);
  }

  /** Throws InvalidArgument at the first invalid item, whose old value stays in use. Of `tokens`, the valid lines apply even then. */
  renew(renewal: Renewal): void {
    const { tls, dialTls, tokens, tokensUnread, nodeToken } = requiredObject(
      "renewal",
      renewal,
    );
    if (nodeToken !== undefined) {
      requireStartedWith("access.nodeToken", this.#nodeToken);
      this.#setNodeToken(nodeToken);
    }
    this.#tokensUnread = tokensUnread ?? this.#tokensUnread;
    if (tokens !== undefined) {
      const gate = requireStartedWith("access.tokens", this.#gate);
      const fault = this.access.setTokens(tokens);
      this.#tokensUnread = undefined;
      gate.checkStreams();
      if (fault) throw fault;
    }
    if (tls !== undefined) this.#renewServers(tls);
    if (tls !== undefined || dialTls !== undefined) {
      this.#renewDial({ ...this.#dialTls, ...dialTls });
      this.#checkExpiries();
    }
  }

  /** Ends the streams of limited tokens that have lost their pipeline to a rename. */
  checkNames(): void {
    this.#gate?.checkNames();
  }

  /** Counts and logs a call that is out of reach for the reason `why`. Returns the text of its refusal. */
  noteRefusal(
    call: OtherCall,
    caller: LimitedCaller,
    why: string,
  ): string {
    // A limited caller comes from a tokens file, so there is a gate.
    return this.#gate!.noteRefusal(call, caller, why);
  }

  get expiries(): readonly Expiry[] {
    return this.#expiries;
  }

  /** Why a line of the tokens file is not in use. */
  get tokensFault(): string | undefined {
    return this.access.tokensFault;
  }

  /** As in `Renewal`. */
  get tokensUnread(): string | undefined {
    return this.#tokensUnread;
  }

  get callsWithoutRole(): number {
    return this.#gate?.callsWithoutRole ?? 0;
  }

  *metrics(): Iterable<Metric> {
    yield expiryMetric(this.#expiries);
    if (this.#gate === undefined) return;
    yield single(
      "conveyor_calls_without_role_total",
      "counter",
      "Calls that were refused for their role or their names, or would be if tokens were required.",
      this.#gate.callsWithoutRole,
    );
  }

  close(): void {
    clearInterval(this.#reminder);
  }

  #setNodeToken(token: string): void {
    this.#nodeToken = requireToken(token, "access.nodeToken");
  }

  #renewServers(tls: ServerTlsOptions): void {
    const { clientCa } = requireStartedWith("tls", this.#grpc.tls);
    requireServerTls(tls);
    if ((clientCa === undefined) !== (tls.clientCa === undefined)) {
      throw notAccepted(
        "tls.clientCa",
        "can be added or removed only by a restart",
      );
    }
    this.#grpc = { ...this.#grpc, tls };
    for (const server of this.#servers) server.renewTls(tls);
  }

  /** Changes the options in place. Channels read them for each new connection. */
  #renewDial(dialTls: ClientTlsOptions): void {
    const inUse = requireStartedWith("dialTls", this.dial.tls);
    Object.assign(inUse, dialOf(dialTls, this.#grpc.tls).tls);
    this.#dialTls = dialTls;
  }

  #checkExpiries(): void {
    const { tls } = this.#grpc;
    this.#expiries = expiriesOf(
      { server: tls?.cert, client: this.#dialTls?.cert },
      { client_ca: tls?.clientCa, ca: this.#dialTls?.ca },
    );
    warnOfExpiries(this.#expiries, systemClock.nowMs());
  }
}

function requireStartedWith<T>(name: string, value: T | undefined): T {
  if (value !== undefined) return value;
  throw notAccepted(name, "can be renewed only if it was set at the start");
}
