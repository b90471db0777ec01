/**
 * The routers that the operator named, and clients of them. Client modules are imported only after
 * the permission check, as some read environment variables on import.
 */
import type { AdminClient } from "../pipelines/apply/admin_client.ts";
import type { JointClient } from "../pipelines/apply/joint_client.ts";
import type { BackupClient } from "../../clients/backup_client.ts";
import type { ConnectOptions } from "../core/net/channel_options.ts";
import type { CheckpointClient } from "../../clients/checkpoint_client.ts";
import type { ClusterClient } from "../../clients/cluster_client.ts";
import type { DeadLetterClient } from "../../clients/dead_letter_client.ts";
import type { HistoryClient } from "../../clients/history_client.ts";
import type { RegistryClient } from "../../clients/registry_client.ts";
import type { SourceClient } from "../../clients/source_client.ts";
import type { TailClient } from "../../clients/tail_client.ts";
import type { VerifyClient } from "../../clients/verify_client.ts";
import type { LocalRouter } from "../router/once/local_router.ts";
import { dialUrl } from "../base/address_forms.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  invalidArgument,
  notAccepted,
} from "../base/errors.ts";
import { callTimeoutMs } from "../core/net/limits.ts";
import { operatorConnectTimeoutMs } from "../../clients/limits.ts";
import { needsOfAddress } from "../base/permissions.ts";
import type { CallOptions, Transport } from "../core/net/transport.ts";
import type { Flag, Flags } from "./arguments/flags.ts";
import { omitUndefined } from "./settings/omit_undefined.ts";
import { globalFlags, routerDefault, serviceFlags } from "./global_flags.ts";
import { accessDirDefault } from "../core/net/access/access_folder.ts";
import {
  wantedServer,
  type WantingDial,
} from "../core/net/tls/server_names.ts";
import { OperatorFolder } from "./operator_folder.ts";
import { load } from "./load.ts";
import { requirePermissions } from "../pipelines/files/require_permissions.ts";
import type { Terminal } from "./terminal.ts";

export class Session implements AsyncDisposable {
  readonly #flags: Flags;
  readonly #variable: Terminal["variable"];
  /** The flags of the connection, each with its variable. */
  readonly #known: readonly Flag[];
  /** The router that this process runs for `--data-dir`. */
  #local: Promise<LocalRouter> | undefined;

  constructor(
    flags: Flags,
    variable: Terminal["variable"],
    known = globalFlags,
  ) {
    this.#known = known;
    this.#flags = flags;
    this.#variable = variable;
  }

  /** Router addresses without repeats: otherwise a router's own data would be printed twice. */
  get routers(): readonly string[] {
    const dataDir = this.#flags.text("data-dir");
    if (dataDir !== undefined) return [dataDir];
    const text = this.#value("router") ?? routerDefault;
    const scheme = this.#folder()?.hasTls ? "https" : "http";
    const urls = text.split(",")
      .map((each) => each.trim()).filter((each) => each !== "")
      .map((each) => dialUrl(this.#placeOf("router"), each, scheme));
    if (urls.length > 0) return [...new Set(urls)];
    throw invalidArgument(this.#placeOf("router"), "must name a router", text);
  }

  /** Where the commands `access` and `token` work. */
  get accessDir(): string {
    return this.#value("access-dir") ?? accessDirDefault;
  }

  /** False if `routers` is only the default. */
  get namesRouter(): boolean {
    return this.#value("router") !== undefined;
  }

  /** For calls that wait for records: only one router is asked. */
  get patient(): CallOptions {
    return { timeoutMs: this.#timeoutMs() ?? callTimeoutMs };
  }

  /**
   * A client of `routers`: of all together, or of a single one for data that each router keeps for
   * itself.
   */
  async admin(routers = this.routers): Promise<AdminClient> {
    const transport = await this.#transport(routers);
    const { AdminClient } = await load("../pipelines/apply/admin_client");
    return new AdminClient(transport);
  }

  async joint(): Promise<JointClient> {
    const transport = await this.#transport();
    const { JointClient } = await load("../pipelines/apply/joint_client");
    return new JointClient(transport);
  }

  async history(): Promise<HistoryClient> {
    const transport = await this.#transport();
    const { HistoryClient } = await load("../../clients/history_client");
    return new HistoryClient(transport);
  }

  async cluster(routers = this.routers): Promise<ClusterClient> {
    const transport = await this.#transport(routers);
    const { ClusterClient } = await load("../../clients/cluster_client");
    return new ClusterClient(transport);
  }

  async registry(): Promise<RegistryClient> {
    const transport = await this.#transport();
    const { RegistryClient } = await load("../../clients/registry_client");
    return new RegistryClient(transport);
  }

  async checkpoints(): Promise<CheckpointClient> {
    const transport = await this.#transport();
    const { CheckpointClient } = await load("../../clients/checkpoint_client");
    return new CheckpointClient(transport);
  }

  source(sourceId: string): Promise<SourceClient> {
    return this.#connected(async (options) => {
      const { RouterChannel } = await load("../../clients/router_channel");
      const { SourceClient } = await load("../../clients/source_client");
      return new SourceClient(
        await RouterChannel.connect(this.routers, options),
        sourceId,
      );
    });
  }

  tails(): Promise<TailClient> {
    return this.#connected(async (options) => {
      const { TailClient } = await load("../../clients/tail_client");
      return await TailClient.connect(this.routers, options);
    });
  }

  async verifier(): Promise<VerifyClient> {
    const transport = await this.#transport();
    const { VerifyClient } = await load("../../clients/verify_client");
    return new VerifyClient(transport);
  }

  /** Without `router`, a client of any router. */
  async letters(router?: string): Promise<DeadLetterClient> {
    const transport = await this.#transport(router ? [router] : this.routers);
    const { DeadLetterClient } = await load("../../clients/dead_letter_client");
    return new DeadLetterClient(transport);
  }

  /** A client of the first router: each keeps its own snapshots. */
  async backups(): Promise<BackupClient> {
    const [first, ...others] = this.routers;
    try {
      const transport = await this.#transport([first!]);
      const { BackupClient } = await load("../../clients/backup_client");
      return new BackupClient(transport);
    } catch (error) {
      const { code, message } = asConveyorError(error);
      if (code !== Code.Unavailable || others.length === 0) throw error;
      throw new ConveyorError(
        code,
        `${message}. Each router keeps its own snapshots, and only the first one named ` +
          "is asked: name another one first",
        { cause: error },
      );
    }
  }

  /** A connection to a running router, for a call that has no client. */
  transport(): Promise<Transport> {
    return this.#dial(this.routers);
  }

  /** A connection to a user's service. It never gets the operator's token. */
  service(url: string): Promise<Transport> {
    if (this.#flags.text("router") !== undefined) {
      throw notAccepted("--router", "this command calls no router");
    }
    const own = new Session(this.#flags, this.#variable, serviceFlags);
    return own.#connected(async (options) => {
      const { Channel } = await load("../core/net/channel");
      const ours = this.#forOwnService(url, options);
      if (ours === undefined) return await Channel.connect(url, options);
      return await Channel.connect(url, ours).catch((error) => {
        // The service can have a certificate of another authority.
        if (error.problem?.kind !== "certificate") throw error;
        return Channel.connect(url, options);
      });
    }, [url]);
  }

  /** The token and the certificates for a connection that the command makes itself. */
  optionsFor(url: string): ConnectOptions {
    return this.#options([url]);
  }

  /** Only with `--data-dir`. */
  local(): Promise<LocalRouter> {
    return this.#local ??= this.#startLocal(this.#flags.text("data-dir")!);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#local?.then((router) => router.close(), () => {});
  }

  /** The options for a service with the folder `access/services`. Undefined if flags say how TLS works. */
  #forOwnService(
    url: string,
    options: ConnectOptions,
  ): ConnectOptions & WantingDial | undefined {
    if (!url.startsWith("https:") || options.tls) return undefined;
    const folder = this.#folder();
    if (!folder?.hasTls) return undefined;
    return { ...options, tls: folder.tls, [wantedServer]: "address" };
  }

  async #transport(routers = this.routers): Promise<Transport> {
    if (this.#flags.text("data-dir") !== undefined) {
      return (await this.local()).transport;
    }
    return await this.#dial(routers);
  }

  #dial(routers: readonly string[]): Promise<Transport> {
    return this.#connected(async (options) => {
      const { RouterChannel } = await load("../../clients/router_channel");
      return await RouterChannel.connect(routers, options);
    });
  }

  async #startLocal(dataDir: string): Promise<LocalRouter> {
    if (this.#flags.text("router") !== undefined) {
      throw notAccepted("--data-dir", "it cannot be combined with --router");
    }
    const local = await load("../router/once/local_services");
    return await local.startWithServices(dataDir);
  }

  /** Translates errors about an option to the flag or variable that set it. */
  async #connected<Client>(
    connect: (options: ConnectOptions) => Promise<Client>,
    urls = this.routers,
  ): Promise<Client> {
    if (this.#flags.text("data-dir") !== undefined) {
      throw notAccepted("--data-dir", "this command needs a running router");
    }
    try {
      return await connect(this.#options(urls));
    } catch (error) {
      throw this.#inOperatorsWords(error);
    }
  }

  #inOperatorsWords(error: unknown): unknown {
    if (!(error instanceof ConveyorError)) return error;
    const option = error.details[0]?.field;
    const flags = globalFlags.filter(({ options }) =>
      option !== undefined && options?.includes(option)
    );
    const flag = flags.find(({ name }) => this.#value(name)) ?? flags[0];
    if (flag === undefined) return error;
    const place = this.#placeOf(flag.name);
    const message = error.message.replace(`"${option}"`, `"${place}"`);
    return new ConveyorError(error.code, message, { cause: error });
  }

  /** The flag or variable that set a value. */
  #placeOf(flag: string): string {
    const { name, variable } = this.#flag(flag);
    const isFlag = this.#flags.text(name) !== undefined;
    return isFlag ? `--${name}` : variable ?? name;
  }

  /** Builds the connection options. PermissionDenied names missing permissions. */
  #options(urls: readonly string[]): ConnectOptions {
    const caFile = this.#value("tls-ca");
    const certFile = this.#value("tls-cert");
    const keyFile = this.#value("tls-key");
    const serverName = this.#value("tls-server-name");
    const files = [caFile, certFile, keyFile].filter((each) =>
      each !== undefined
    );
    requirePermissions(...urls.map(needsOfAddress), { read: files });
    const folder = this.#folder();
    const isEncrypted = urls.every((url) => url.startsWith("https:"));
    const tls = {
      ...isEncrypted && folder?.tls,
      ...omitUndefined({ caFile, certFile, keyFile, serverName }),
    };
    const token = this.#value("bearer-token") ?? folder?.token(isEncrypted);
    const timeoutMs = this.#timeoutMs();
    return omitUndefined({
      tls: Object.keys(tls).length > 0 ? tls : undefined,
      // A Secret that was made from a file ends with a line break.
      bearerToken: token?.trimEnd(),
      timeoutMs,
      // No retry: the operator sees the reason at once and can act on it.
      waitsForLeader: false,
      connectTimeoutMs: timeoutMs ?? operatorConnectTimeoutMs,
    });
  }

  /** A service gets nothing from the folder. Nor does a cluster with another authority, unless the folder is named. */
  #folder(): OperatorFolder | undefined {
    if (this.#known !== globalFlags) return undefined;
    const named = this.#value("access-dir");
    if (named !== undefined) return OperatorFolder.named(named);
    return this.#value("tls-ca") === undefined
      ? OperatorFolder.found()
      : undefined;
  }

  #timeoutMs(): number | undefined {
    const text = this.#value("timeout-ms");
    if (text === undefined) return undefined;
    if (/^\d+$/.test(text)) return Number(text);
    const place = this.#placeOf("timeout-ms");
    throw invalidArgument(place, "must be a number of ms", text);
  }

  /** A flag overrides its variable. */
  #value(name: string): string | undefined {
    const { variable } = this.#flag(name);
    return this.#flags.text(name) ??
      (variable && this.#variable(variable) || undefined);
  }

  #flag(name: string): Flag {
    return this.#known.find((flag) => flag.name === name)!;
  }
}
