/** Collects the certificates of a connection. Files are read at each dial, so a renewed one is used. */
import { createPrivateKey } from "node:crypto";
import { isIP } from "node:net";
import type { ConnectionOptions, SecureVersion } from "node:tls";
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import type { ServerOptions } from "../definition.ts";
import type { LoginPlan, Server } from "./login_plan.ts";

/** The option `tls` wins over the files of the URL. */
export async function tlsSettings(
  { known, verifies }: LoginPlan,
  tls: ServerOptions["tls"],
  { name }: Server,
): Promise<ConnectionOptions> {
  const file = (parameter: "sslrootcert" | "sslcert" | "sslkey") =>
    known[parameter] && known[parameter] !== "system"
      ? orMisfit(parameter, () => Deno.readTextFile(known[parameter]!))
      : undefined;
  const ca = tls?.ca ?? await file("sslrootcert");
  const cert = known.sslcertmode !== "disable" &&
    (tls?.cert ?? await file("sslcert"));
  const key = cert && (tls?.key ?? await file("sslkey"));
  const max = known.ssl_max_protocol_version as SecureVersion | undefined;
  return {
    host: name,
    ...!isIP(name) && known.sslsni !== "0" && { servername: name },
    ...known.sslnegotiation === "direct" && { ALPNProtocols: ["postgresql"] },
    ...ca && { ca },
    ...cert && key && { cert, key: await decrypted(key, known.sslpassword) },
    ...known.ssl_min_protocol_version?.endsWith(".3") &&
      { minVersion: "TLSv1.3" },
    ...max && { maxVersion: max },
    rejectUnauthorized: verifies !== "nothing",
    ...verifies === "authority" && { checkServerIdentity: () => undefined },
  };
}

async function decrypted(key: string, passphrase = ""): Promise<string> {
  if (!key.includes("ENCRYPTED")) return key;
  return await orMisfit(
    "sslpassword",
    () =>
      createPrivateKey({ key, passphrase })
        .export({ type: "pkcs8", format: "pem" }) as string,
  );
}

async function orMisfit<T>(
  parameter: string,
  work: () => T | Promise<T>,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw new ConveyorError(
      Code.FailedPrecondition,
      `Cannot use "${parameter}" of the URL: ${messageOf(error)}`,
    );
  }
}
