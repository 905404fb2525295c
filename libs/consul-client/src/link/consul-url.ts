import { Fault } from '@ringwatch/kernel';

const HOST_AND_PORT = /^([\w.-]+|\[[\da-f:.]+\])(:\d+)?$/i;

/** @throws {Fault} `invalid_argument` unless `url` is an HTTP or HTTPS URL. */
export function checkConsulUrl(url: string): void {
  if (/^https?:/.test(url) && URL.canParse(url)) return;
  const withoutLogin = url.replace(/^(\w+:\/\/)?.*@/s, '$1');
  const detail = `not a Consul URL: ${JSON.stringify(withoutLogin)}; ${suggestRemedy(url)}`;
  throw new Fault('invalid_argument', detail, { reason: 'consul_url_invalid' });
}

function suggestRemedy(url: string): string {
  if (/^(unix:|\/)/i.test(url))
    return "Unix sockets are not supported: add an IP address to the agent's addresses.http, and use its URL";
  if (/\s/.test(url)) return 'remove the white space';
  if (HOST_AND_PORT.test(url)) {
    const address = /:\d+$/.test(url) ? url : `${url}:8500`;
    return `the scheme is missing: use http://${address}, or https:// for TLS`;
  }
  const expected = 'expected http://HOST:PORT or https://HOST:PORT';
  return url.includes('@') ? `${expected}, with a percent-encoded user and password` : expected;
}
