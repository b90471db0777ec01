// Pure
/**
 * Splits a connection URI into its parameters, as libpq does ("Connection URIs" in PostgreSQL's manual).
 * `URL` cannot: it takes only one host, and it ends a password at "#" or "?".
 */
import { decoded, UrlFault } from "../../shared/login/url_fault.ts";

/** Nothing is decoded yet. The scheme can also be that of JDBC or SQLAlchemy. */
export function partsOf(
  url: string,
): Record<
  "user" | "password" | "hosts" | "dbname" | "query",
  string | undefined
> {
  const [, rest] =
    /^(?:jdbc:)?postgres(?:ql)?(?:\+\w+)?:\/\/(.*)$/s.exec(url.trim()) ?? [];
  if (rest === undefined) {
    throw new UrlFault(
      'must be a URL such as "postgres://user:password@host:5432/database"',
    );
  }
  // An "@" in the query of a URL without a path belongs to a value.
  const hasQueryFirst = /^([^/?]*@)?[^@:/?]*(:\d+)?\?\w+=/.exec(rest);
  const login = hasQueryFirst
    ? hasQueryFirst[1] ?? ""
    : /^[^/]*@/.exec(rest)?.[0] ?? "";
  const [, user, password] = /^([^:]*):?(.*)@$/s.exec(login) ?? [];
  const [, hosts, dbname, query] = /^([^/?]*)\/?([^?]*)(?:\?(.*))?$/s
    .exec(rest.slice(login.length))!;
  return { user, password, hosts, dbname, query };
}

/** The parts of the URL have the names `user`, `password`, `host`, `port` and `dbname`. The query wins. */
export function parametersOf(url: string): Map<string, string> {
  const { user, password, hosts, dbname, query = "" } = partsOf(url);
  const addresses = hosts!.split(",").map(addressOf);
  const parts = {
    user,
    password,
    host: addresses.map(([host]) => host).join(),
    port: addresses.map(([, port]) => port).join(),
    dbname,
  };
  const parameters = new Map<string, string>();
  for (const [name, value] of Object.entries(parts)) {
    if (value) parameters.set(name, decoded(value));
  }
  for (const pair of query.split("&").filter(Boolean)) {
    const [, name, value] = /^([^=]*)=?(.*)$/s.exec(pair)!;
    parameters.delete(decoded(name!));
    parameters.set(decoded(name!), decoded(withSpaces(name!, value!)));
  }
  return parameters;
}

/** For libpq, "+" in the login of a query is itself. A URL that was made as a form means a space. */
export function withSpacedLogin(url: string): string {
  return url.replace(
    /(?<=[?&](?:user|password|dbname)=)[^&]*/g,
    (value) => value.replaceAll("+", "%20"),
  );
}

function addressOf(text: string): [host: string, port: string] {
  const [, inBrackets, host, port = ""] =
    /^(?:\[([^\]]+)\]|([^:[\]]*))(?::(\d*))?$/.exec(text) ?? [];
  if ((inBrackets ?? host) !== undefined) return [inBrackets ?? host!, port];
  throw new UrlFault(
    'has a host that is not "host:port". In a password, write "/" as %2F',
  );
}

/** For libpq "+" is no space. But it would refuse "-c+name", and the settings that it does not know. */
function withSpaces(name: string, value: string): string {
  const isForm = name === "options"
    ? /(-c|\\)\+|\+-[c-]/.test(value)
    : !/^(user|password|dbname|host|passfile|ssl\w+|\w*application_name)$/
      .test(name);
  return isForm ? value.replaceAll("+", " ") : value;
}
