/** The settings of an HTTP client, which jobs, discovery, Alertmanagers and receivers have. */
import type { SecureVersion } from 'node:tls';
import type { HttpSettings, ProxySettings, TlsSettings } from '../http-client.ts';
import { proxyAt, proxyOfEnvironment } from '../http-proxy.ts';
import type { Section } from './section.ts';

const TLS_VERSIONS: Readonly<Record<string, SecureVersion>> = {
  TLS10: 'TLSv1',
  TLS11: 'TLSv1.1',
  TLS12: 'TLSv1.2',
  TLS13: 'TLSv1.3',
};

export function readHttp(section: Section): HttpSettings {
  section.rejectUnsupported(
    ['oauth2'],
    'OAuth 2.0 is not supported; keep a token in authorization.credentials_file',
  );
  if (section.flag('enable_http2')) section.ignore(['enable_http2'], 'requests use HTTP/1.1');
  const [first, ...others] = ['basic_auth', 'authorization', 'bearer_token', 'bearer_token_file'].filter(
    (key) => section.has(key),
  );
  section.reject(others, `${first} is set too; use one kind of authentication`);
  const basic = section.section('basic_auth');
  const basicAuth = { username: basic.secret('username') ?? '', password: basic.secret('password') ?? '' };
  const header = section.section('authorization');
  const type = header.text('type').trim() || 'Bearer';
  const credentials = header.secret('credentials') ?? section.secret('bearer_token');
  return {
    basicAuth: first === 'basic_auth' ? basicAuth : undefined,
    authorization: credentials === undefined ? undefined : { type, credentials },
    headers: readHeaders(section.section('http_headers')),
    proxy: readProxy(section),
    tls: readTls(section.section('tls_config')),
    followsRedirects: section.flag('follow_redirects', true),
  };
}

function readHeaders(section: Section): NonNullable<HttpSettings['headers']> {
  const entries = section.keys.map((name) => {
    const header = section.section(name);
    const files = header.paths('files').map((file) => ({ file }));
    return [name.toLowerCase(), [...header.texts('values'), ...header.texts('secrets'), ...files]] as const;
  });
  return Object.fromEntries(entries);
}

function readProxy(section: Section): ProxySettings | undefined {
  const url = section.text('proxy_url');
  const usesEnvironment = section.flag('proxy_from_environment');
  const headers = section.section('proxy_connect_header');
  const connectHeaders = headers.keys.map((name) => [name.toLowerCase(), headers.texts(name)] as const);
  if (usesEnvironment)
    section.reject(['proxy_url', 'no_proxy'], 'proxy_from_environment is set too; use one');
  if (url === '' && !usesEnvironment) {
    section.reject(['no_proxy', 'proxy_connect_header'], 'it needs proxy_url');
    return undefined;
  }
  // The message omits the URL, which may contain a password.
  if (/^socks5h?:\/\//i.test(url))
    section.rejectUnsupported(['proxy_url'], 'SOCKS is not supported; use an http:// or https:// proxy');
  else if (url !== '' && !(/^https?:\/\//i.test(url) && URL.canParse(url)))
    section.refuse('proxy_url', 'expected an http:// or https:// URL, such as http://proxy:3128');
  const choice = usesEnvironment ? proxyOfEnvironment(section.env) : proxyAt(url, section.text('no_proxy'));
  return { ...choice, connectHeaders: Object.fromEntries(connectHeaders) };
}

export function readTls(section: Section): TlsSettings {
  const versionOf = (key: string): SecureVersion | undefined =>
    section.has(key) ? TLS_VERSIONS[section.choice(key, Object.keys(TLS_VERSIONS))] : undefined;
  const cert = section.secret('cert');
  const key = section.secret('key');
  if ((cert === undefined) !== (key === undefined))
    section.refuse(
      cert === undefined ? 'cert_file' : 'key_file',
      'set both a client certificate and its key',
    );
  return {
    ca: section.secret('ca'),
    cert,
    key,
    serverName: section.text('server_name') || undefined,
    skipsVerification: section.flag('insecure_skip_verify'),
    minVersion: versionOf('min_version'),
    maxVersion: versionOf('max_version'),
  };
}
