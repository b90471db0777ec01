// Pure
/**
 * Adds libpq's variables to the URL of `copy` or `peek`. A stage reads no variable by itself, so the printed pipeline
 * must have them.
 *
 *   postgres://ada@/shop, with PGHOST=db, PGUSER=bob and PGPASSWORD=s3cret
 *   postgres://ada@/shop?host=db&password=${env:PGPASSWORD}
 */
import { faultOf } from "../../shared/login/url_fault.ts";
import { replaceReferences } from "../../shared/secrets/secret_references.ts";
import { inLibpqWords } from "./parameters.ts";
import { parametersOf, partsOf } from "./url.ts";

/** The variables for dates and encodings are left out, because they would change values. */
const parameters = `host hostaddr port dbname user password passfile service
  options application_name connect_timeout target_session_attrs load_balance_hosts
  require_auth channel_binding gssencmode sslmode sslnegotiation sslrootcert sslcert
  sslkey sslcertmode sslsni sslcrl sslcrldir ssl_min_protocol_version
  ssl_max_protocol_version`.split(/\s+/);

const irregular: Readonly<Record<string, string>> = {
  dbname: "PGDATABASE",
  application_name: "PGAPPNAME",
  connect_timeout: "PGCONNECT_TIMEOUT",
};

/** libpq ignores these files if they are missing. So some machines name a missing file on purpose. */
const optionalFile = /^ssl(rootcert|cert|crl|crldir)$/;

/** The URL wins. A wrong one stays as it is, and the option refuses it. `used` names the added variables. */
export function withVariables(
  url: string,
  variables: Readonly<Record<string, string>>,
  exists: (path: string) => boolean,
): { url: string; used: readonly string[] } {
  const used: string[] = [];
  const plain = replaceReferences(
    url,
    ({ kind, name, fallback }) =>
      kind === "env" && variables[name] || fallback || "0",
  );
  if (faultOf(parametersOf, plain)) return { url, used };
  const all = new Map(
    parametersOf(plain).entries().map((each) => inLibpqWords(...each)),
  );
  // A service is refused, but only if the server depends on it.
  if (all.has("host")) all.set("service", "");
  const isUnused = (name: string, value: string) =>
    name === "sslkey" ? !all.has("sslcert") : name === "sslrootcert" &&
        (value === "system" || all.get("sslmode")?.startsWith("verify"))
      ? false
      : optionalFile.test(name) && !exists(value);
  const added = parameters.flatMap((name) => {
    const variable = irregular[name] ??
      `PG${name.replaceAll("_", "").toUpperCase()}`;
    const value = variables[variable];
    if (!value || all.has(name) || isUnused(name, value)) return [];
    all.set(name, value);
    used.push(variable);
    // A reference is filled in without escapes.
    return name === "password" && !/[%&]|\s$/.test(value)
      ? `${name}=\${env:${variable}}`
      : `${name}=${encodeURIComponent(value).replaceAll("%2F", "/")}`;
  });
  if (added.length === 0) return { url, used };
  const hasQuery = partsOf(plain).query !== undefined;
  return { url: url + (hasQuery ? "&" : "?") + added.join("&"), used };
}
