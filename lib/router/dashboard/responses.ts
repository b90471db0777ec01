/** The responses of the dashboard, with the headers that protect its page. */
import { createHash } from "node:crypto";
import { pageFiles } from "./page_files.ts";

const policyHeader = "content-security-policy";

/** Trusted Types make the browser refuse every attempt to parse text as markup. */
function policyOf(script: string, style: string): string {
  return [
    "default-src 'none'",
    `script-src ${script}`,
    `style-src ${style}`,
    "img-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join("; ");
}

const securityHeaders = {
  [policyHeader]: policyOf("'self'", "'self'"),
  "x-content-type-options": "nosniff",
  "cross-origin-resource-policy": "same-origin",
  "cache-control": "no-store",
};

/** The page for a browser that must log in. A browser runs no script that comes with 401, so the page contains its own. */
export function loginPage(): Response {
  const script = pageFiles["/page.js"]!.text;
  const style = pageFiles["/page.css"]!.text;
  const page = pageFiles["/"]!.text
    .replace(/<link rel="stylesheet".*>/, () => `<style>${style}</style>`)
    .replace(' src="page.js">', () => `>${script}`);
  const response = respond("text/html", page, 401);
  response.headers.set(policyHeader, policyOf(hashOf(script), hashOf(style)));
  return response;
}

function hashOf(text: string): string {
  return `'sha256-${createHash("sha256").update(text).digest("base64")}'`;
}

export function respond(type: string, body: BodyInit, status = 200): Response {
  return new Response(body, {
    status,
    headers: {
      ...securityHeaders,
      "content-type": `${type}; charset=utf-8`,
      ...status === 401 && { "www-authenticate": "Bearer" },
      // Otherwise nginx holds events back until its buffer is full.
      "x-accel-buffering": "no",
    },
  });
}

export function json(value: object, status = 200): Response {
  return respond("application/json", JSON.stringify(value), status);
}

export function withCookie(cookie: string): Response {
  const response = json({});
  response.headers.set("set-cookie", cookie);
  return response;
}

/** The location is relative, for proxies with a prefix. */
export function toFirstPage(cookie: string): Response {
  const response = respond("text/plain", "Logged in\n", 303);
  response.headers.set("location", "./");
  response.headers.set("set-cookie", cookie);
  return response;
}
