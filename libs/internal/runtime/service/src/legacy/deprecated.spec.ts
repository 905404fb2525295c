import { expect, test } from 'vitest';
import { urlField } from '../index.ts';

test('urlField accepts no value or one URL with a listed scheme', () => {
  const field = urlField(['redis', 'rediss'], 'Redis for reports');
  expect(field.parse(undefined)).toBeUndefined();
  expect(field.parse('rediss://cache:6379')).toBe('rediss://cache:6379');
  expect(field.safeParse('http://cache').error?.message).toContain('redis:// or rediss://');
  expect(field.description).toBe('Redis for reports');
});
