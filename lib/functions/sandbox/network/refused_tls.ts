/** The packages of a function use `node:tls` by themselves, so no caller can ask whether this Deno verifies servers. */
import { TLSSocket } from "node:tls";
import {
  certificateCheckMissing,
  verifiesCertificates,
} from "../../../base/certificate_check.ts";

/** The private parts of a socket. Only past releases of Deno are patched, so these cannot change. */
interface Handshaking extends TLSSocket {
  readonly _rejectUnauthorized: boolean;
  _start(): void;
}

/** Under a Deno that accepts forged certificates, ends each socket that would verify its server, before the handshake. */
export function refuseUnverifiedTls(): void {
  if (verifiesCertificates) return;
  const sockets = TLSSocket.prototype as Handshaking;
  const start = sockets._start;
  sockets._start = function (this: Handshaking): void {
    if (this._rejectUnauthorized) this.destroy(certificateCheckMissing());
    else start.call(this);
  };
}
