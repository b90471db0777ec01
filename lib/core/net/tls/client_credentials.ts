/**
 * The credentials of a channel. They read their certificates again for each new connection, so a
 * client outlives its first certificate. If TLS fails, they give grpc-js an error that says why.
 */
import { Buffer } from "node:buffer";
import { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { messageOf, quote } from "../../../base/errors.ts";
import { systemCodeOf } from "../../../base/platform.ts";
import type { Problem } from "../../../base/problem.ts";
import { withoutIpServerName } from "../runtime/address_credentials.ts";
import { grpc } from "../runtime/grpc.ts";
import { certificateFault } from "./certificate_fault.ts";
import { clientPlain, reasonAtClient, serverPlain } from "./refusal_reasons.ts";
import { identityFault, type WantedServer } from "./server_names.ts";

/** The checked PEM texts of a client. */
export interface ClientPem {
  readonly ca: string | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
}

type ConnectorArguments = Parameters<
  grpc.ChannelCredentials["_createSecureConnector"]
>;
type Connector = ReturnType<grpc.ChannelCredentials["_createSecureConnector"]>;

/** The size of a TLS alert. No HTTP/2 frame and no HTTP answer is so short. */
const alertBytes = 7;

export class ClientCredentials extends grpc.ChannelCredentials {
  readonly #read: () => Promise<ClientPem | undefined>;
  readonly #wanted: WantedServer;
  #pem: ClientPem | undefined;
  #refusal: Problem | undefined;
  #isRefused = false;
  /** Called each time TLS fails. */
  onRefusal: (() => void) | undefined;

  /** `pem` is undefined for plaintext. If `read` fails later, the last good texts stay in use. */
  constructor(
    pem: ClientPem | undefined,
    read: () => Promise<ClientPem | undefined>,
    wanted: WantedServer = "router",
  ) {
    super();
    this.#wanted = wanted;
    this.#pem = pem;
    this.#read = read;
  }

  /** Why TLS failed on the latest connection. Undefined if it did not. */
  get refusal(): Problem | undefined {
    return this.#isRefused ? this.#refusal : undefined;
  }

  /** grpc-js repeats the last error of a connection in the status of each call. */
  refusalIn(details: string): Problem | undefined {
    const refusal = this.#refusal;
    return refusal && details.includes(refusal.text!) ? refusal : undefined;
  }

  _isSecure(): boolean {
    return this.#pem !== undefined;
  }

  _equals(other: grpc.ChannelCredentials): boolean {
    return other === this;
  }

  _createSecureConnector(...args: ConnectorArguments): Connector {
    const plain = grpc.credentials.createInsecure()
      ._createSecureConnector(...args);
    return {
      ...plain,
      waitForReady: async () => {
        this.#pem &&= await this.#read().catch(() => this.#pem);
      },
      connect: (socket) => {
        this.#isRefused = false;
        if (this.#pem) return this.#encrypt(socket, this.#pem, args);
        this.#explainEnd(
          socket,
          () => socket.bytesRead === alertBytes ? clientPlain : undefined,
        );
        return plain.connect(socket);
      },
    };
  }

  async #encrypt(
    plain: Socket,
    { ca, cert, key }: ClientPem,
    args: ConnectorArguments,
  ): ReturnType<Connector["connect"]> {
    const secure = await withoutIpServerName(
      grpc.credentials.createSsl(bufferOf(ca), bufferOf(key), bufferOf(cert), {
        checkServerIdentity: (host, certificate) =>
          identityFault(host, certificate, this.#wanted),
      }),
    )._createSecureConnector(...args).connect(plain).catch((error) => {
      const reason = reasonOf(error);
      throw reason === undefined ? error : this.#refuse(reason);
    });
    // In TLS 1.3 the server checks the client's certificate after the client's handshake is done.
    this.#explainEnd(
      secure.socket,
      (error) =>
        secure.socket.bytesRead > 0
          ? undefined
          : reasonOf(error) ?? reasonOfSilence(cert),
    );
    return secure;
  }

  /** If `socket` ends for a known reason, emits that reason before grpc-js sees the end. */
  #explainEnd(
    socket: Socket,
    explain: (error?: Error) => string | undefined,
  ): void {
    let hasEnded = false;
    const onEnd = (error?: Error): void => {
      if (hasEnded) return;
      hasEnded = true;
      const reason = explain(error);
      if (reason !== undefined) socket.emit("error", this.#refuse(reason));
    };
    socket.prependListener("error", onEnd).prependListener("end", onEnd);
  }

  #refuse(reason: string): Error {
    const text = `TLS failed: ${reason}`;
    const isPlain = reason === clientPlain || reason === serverPlain;
    this.#refusal = { kind: isPlain ? "plaintext" : "certificate", text };
    this.#isRefused = true;
    this.onRefusal?.();
    return new Error(text);
  }
}

function reasonOf(error: unknown): string | undefined {
  return reasonAtClient(String(systemCodeOf(error)), messageOf(error));
}

/** A server of node:tls often refuses without an alert, so the client checks its own certificate. */
function reasonOfSilence(cert: string | undefined): string {
  if (cert === undefined) {
    return "the server closed the connection, probably because the client has no certificate";
  }
  const { issuer } = new X509Certificate(cert);
  return certificateFault("client", () => cert) ??
    "the server closed the connection when it saw the client's certificate; " +
      `it probably does not trust the authority ${quote(issuer)}`;
}

function bufferOf(text: string | undefined): Buffer | null {
  return text === undefined ? null : Buffer.from(text);
}
