/** Responses of hand-written exporters. Each character of a text is one byte. Not all of them are valid. */
import { gzipSync } from 'node:zlib';
import type { Choose } from './choices.suite.ts';

const OK = 'HTTP/1.1 200 OK';
const TEXT = 'Content-Type: text/plain';
const CHUNKED = 'Transfer-Encoding: chunked';

const message = (head: readonly string[], body: string, end = '\r\n'): string =>
  [...head, '', body].join(end);
const length = (body: string): string => `Content-Length: ${body.length}`;
const chunk = (body: string, extension = ''): string =>
  `${body.length.toString(16)}${extension}\r\n${body}\r\n`;
const gzip = (body: string): string => gzipSync(Buffer.from(body, 'latin1')).toString('latin1');

const STATUS_LINES = [
  OK,
  'HTTP/1.0 200 OK',
  'HTTP/1.1 200',
  'HTTP/1.1 200 ',
  'HTTP/1.1 200  OK',
  'HTTP/1.2 200 OK',
  'HTTP/2.0 200 OK',
  'HTTP/1.1 200 tr\xe8s bien',
];
const HEADERS = [
  'Server: caf\xe9',
  'Server:',
  'Server : a',
  'My Server: a',
  'Server: a\r\n\tb',
  `Cookie: ${'a'.repeat(100_000)}`,
  'Content-Encoding: UTF-8',
  'Content-Encoding: none',
  'Content-Type: text/html',
  'Connection: keep-alive, close',
  'Upgrade: h2c\r\nConnection: Upgrade',
];

export const FRAMINGS: readonly ((body: string) => string)[] = [
  ...STATUS_LINES.map((line) => (body: string) => message([line, TEXT], body)),
  ...HEADERS.map((header) => (body: string) => message([OK, TEXT, header, length(body)], body)),
  (body) => message([OK, TEXT], body, '\n'),
  (body) => message([OK, TEXT, 'Server : a'], body, '\n'),
  (body) => message(['HTTP/1.1 200', TEXT, length(body)], body, '\n'),
  (body) => message([`${OK}\n${TEXT}`], body),
  (body) => message([OK, 'content-type:TEXT/PLAIN ; charset=latin1'], body),
  (body) => message([OK, TEXT, length(body), length(body)], body),
  (body) => message([OK, TEXT, `Content-Length:\t00${body.length} \t`], body),
  (body) => message([OK, TEXT, `Content-Length : ${body.length}`], body),
  (body) => message([OK, TEXT, length(body)], `${body}surplus 1\n`),
  (body) => message([OK, TEXT, length(body), 'Connection: close'], `${body}\0`),
  (body) => message([OK, TEXT, CHUNKED, length(body)], chunk(body) + chunk('')),
  (body) => message([OK, TEXT, length(body), CHUNKED], chunk(body) + chunk('')),
  (body) => message([OK, TEXT, CHUNKED], chunk(body, '  ') + chunk('')),
  (body) => message([OK, TEXT, CHUNKED], `${chunk(body, ';a=b')}0\r\nTrailer: a\r\n\r\n`),
  (body) => message([OK, TEXT, 'Transfer-Encoding: Chunked '], chunk(body) + chunk(''), '\n'),
  (body) => message([OK, TEXT, 'Content-Encoding: gzip'], gzip(body.slice(0, 2)) + gzip(body.slice(2))),
  (body) => message(['HTTP/1.1 100 Continue'], message([OK, TEXT], body)),
  (body) => message(['HTTP/1.1 103 Early Hints', 'Link: </a>'], message([OK, TEXT], body)),
];

const COMMENTS = [
  '',
  ' \t',
  '#',
  '#TYPE a b',
  '# caf\xe9',
  '# a{b="',
  '# HELP',
  '# HELP a',
  '# HELP a-b c',
  '# HELP a \\ "',
  '#\tTYPE\ta\tuntyped',
  '# TYPE a histogram',
  '# TYPE "a.b" summary',
  '# EOF',
  '# UNIT a b',
  '# a\0b',
  '# a\rb\xff',
];
const LABEL_VALUES = [
  'a',
  '',
  '1',
  '1e3',
  ' ',
  'a\nb',
  '}\n# {',
  '\r\n',
  '\t',
  'a\0b',
  '\\t',
  '\\"',
  '\\\\',
  '\\n',
  '\xc3\xa9',
  '\xef\xbf\xbd',
  '\x1b[0m',
];
const VALUES = [
  '1',
  '+1',
  '-1.',
  '.5',
  '007',
  '1E+3',
  '1e-999',
  'nan',
  'inf',
  '-Infinity',
  '+INF',
  '9'.repeat(70),
];

export function randomExposition(choose: Choose): string {
  const blank = (): string => choose(['', '', ' ', '\t']);
  const lines = ['a', 'b:c', '_d'].flatMap((name) => {
    const names = ['le', 'job', '"x.y"', '__z', 'quantile'].filter(() => choose([true, false, false]));
    const labels = names
      .map(
        (label) =>
          `${label}${blank()}=${blank()}"${choose(LABEL_VALUES)}"${choose([',', ',', ' , ', ' ', ''])}`,
      )
      .join('');
    const series = choose([
      name,
      `${name}${blank()}{${blank()}${labels}}`,
      `{"${name}",${labels}}`,
      `{${labels}"${name}"}`,
    ]);
    return [choose(COMMENTS), `${series}${choose([' ', ' ', ' \t', ''])}${choose(VALUES)}${blank()}`];
  });
  return lines.join('\n') + choose(['\n', '\n', '', '\n\n ', '\n\0', '\n\0\0rest\n']);
}
