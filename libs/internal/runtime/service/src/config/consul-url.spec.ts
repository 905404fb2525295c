import { expect, test } from 'vitest';
import { chooseConsulUrl, HTTP_PORTS } from './consul-url.ts';

const DEFAULTS = { listen: '127.0.0.1', httpPort: HTTP_PORTS.broker };

test.each([
  [{}, 'http://127.0.0.1:7201'],
  [{ listen: '::1' }, 'http://[::1]:7201'],
  [{ consulUrl: 'http://consul:8500' }, 'http://consul:8500'],
  [{ consulUrl: 'http://consul:8500', httpPort: 0 }, 'http://consul:8500'],
  [{ httpPort: 0 }, undefined],
  [{ httpPort: 8101 }, undefined],
  [{ listen: '0.0.0.0' }, undefined],
  [{ listen: '10.0.0.1' }, undefined],
  [{ certificates: 'folder' }, undefined],
])('a broker with %j follows %s', (flags, url) => {
  expect(chooseConsulUrl({ ...DEFAULTS, ...flags }, HTTP_PORTS.broker)).toBe(url);
});
