// Pure: no I/O, no clock, no randomness.
/** The members of JSON by which common servers report a failure with a status of success. No such list is complete. */

const errorName = /^(errors?|fault|error_?(code|message|description))$/i;
/** Some servers always have a member for the error. */
const noError = /^(|0|false|null|none|ok|success|no errors?)$/i;
const failedState = /^((success|ok)=false|status=(error|fail\w*))$/i;

/** True if this member of an answer says that the request has failed. */
export function isFailureSign(name: string, value: unknown): boolean {
  const isError = errorName.test(name);
  if (typeof value === "object" && value !== null) {
    return isError && Object.keys(value).length > 0;
  }
  return isError
    ? !noError.test(`${value}`)
    : failedState.test(`${name}=${value}`);
}
