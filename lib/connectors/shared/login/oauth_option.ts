/** The option `oauth` of connectors: a login by the client credentials of OAuth 2.0. */
import { httpUrl, tlsConflict } from "../http/http_options.ts";
import {
  choice,
  group,
  hostOf,
  mapping,
  optional,
  required,
  secret,
  text,
  type ValueOf,
} from "../contract/option.ts";
import { tls } from "./tls_option.ts";

const ownParameters = ["grant_type", "client_id", "client_secret", "scope"];

const oauth = group({
  token_url: required(httpUrl, "The URL that issues the tokens."),
  client_id: required(text(), "The id of the client."),
  client_secret: secret(required(text(), "The secret of the client.")),
  scope: optional(text(), "The scopes to ask for, with spaces between them."),
  parameters: secret(optional(
    mapping(text()),
    "Further fields of the request for a token, such as `audience`.",
    { readAs: new Map() },
  )),
  credentials_in: optional(
    choice("header", "body"),
    "Where the request for a token has the id and the secret.",
    { default: "header" },
  ),
  tls: optional(tls, "Certificates for a `token_url` with `https://`."),
}, ({ token_url, tls, parameters }) => {
  const own = ownParameters.find((name) => parameters.has(name));
  return own
    ? `has "${own}" in "parameters", but the connector sets that field: remove it there`
    : tlsConflict(token_url, tls);
});

export type OAuthOptions = ValueOf<typeof oauth>;

export const oauthField = optional(
  oauth,
  "Logs in with tokens for OAuth client credentials.",
);

/** The hosts that the operator must have allowed for `oauth`. */
export function oauthHosts(options: OAuthOptions | undefined): string[] {
  return options ? [hostOf(options.token_url)] : [];
}
