/**
 * `s3://BUCKET/KEY` with the login, the region and the server that Amazon's own tools would use. Each becomes an
 * option, so the printed pipeline shows it.
 */
import { notAccepted } from "../../base/errors.ts";
import type { Surroundings } from "../../connector/address.ts";
import { loginWays } from "./definition.ts";

/** A profile with none of these has only settings. */
const loginSettings =
  /^(aws_access_key_id|role_arn|credential_process|login_session|sso_\w+)$/;
/** These servers refuse a bucket in the path. */
const virtualHosts = /\.(aliyuncs|myqcloud)\.com\/?$/;
/** An IP address has no names below it. */
const numericHost = /\/\/(\[|[\d.]+([:/]|$))/;

/** `given` has the options of `--read` or `--write`, whose login wins. */
export function bucketLogin(
  { variables, awsProfiles = {} }: Surroundings,
  given: Readonly<Record<string, unknown>>,
): object {
  const value = (...names: string[]) =>
    names.map((name) => variables[name]).find(Boolean);
  const reference = (name: string) => `\${env:${name}}`;
  const named = given.profile?.toString() ??
    value("AWS_PROFILE", "AWS_DEFAULT_PROFILE");
  const name = named ?? "default", profile = awsProfiles[name] ?? {};
  const services = awsProfiles[`services.${profile.services}`];
  const endpointOf = (service: string) =>
    value(`AWS_ENDPOINT_URL_${service.toUpperCase()}`, "AWS_ENDPOINT_URL") ??
      services?.[`${service}.endpoint_url`] ?? profile.endpoint_url;
  const role_arn = value("AWS_ROLE_ARN"),
    token_file = value("AWS_WEB_IDENTITY_TOKEN_FILE");
  const login = () => {
    const way = loginWays.find((way) => given[way]);
    if (way && way !== "access_key_id") return { [way]: given[way] };
    if (way || value("AWS_ACCESS_KEY_ID")) {
      return {
        access_key_id: reference("AWS_ACCESS_KEY_ID"),
        secret_access_key: reference("AWS_SECRET_ACCESS_KEY"),
        session_token: value("AWS_SESSION_TOKEN") &&
          reference("AWS_SESSION_TOKEN"),
      };
    }
    if (role_arn && token_file) {
      const sts_url = endpointOf("sts");
      return { web_identity: { role_arn, token_file, sts_url } };
    }
    if (name !== "default" && !awsProfiles[name]) {
      throw notAccepted(name, "it is no profile of ~/.aws: check AWS_PROFILE");
    }
    return Object.keys(profile).some((each) => loginSettings.test(each))
      ? { profile: name }
      : { anonymous: true };
  };
  const endpoint = given.endpoint?.toString() ?? endpointOf("s3");
  const isVirtual = endpoint && (virtualHosts.test(endpoint) ||
    profile["s3.addressing_style"] === "virtual" &&
      !numericHost.test(endpoint));
  return {
    endpoint,
    virtual_host: isVirtual || undefined,
    region: value("AWS_REGION", "AWS_DEFAULT_REGION") ?? profile.region,
    ...login(),
  };
}
