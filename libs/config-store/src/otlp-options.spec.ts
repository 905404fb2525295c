import { EmbeddedConsul } from '@ringwatch/consul-client';
import { expect, onTestFinished, test } from 'vitest';
import { ConfigWriter } from './config-writer.ts';
import { SourceOfTruth } from './source-of-truth.ts';

test.each(['otlpCountFromStartTime', 'otlpKeepReplacedAttributes'])(
  'the setting %s requires cluster version 11',
  async (name) => {
    const kv = await EmbeddedConsul.open();
    onTestFinished(() => kv.close());
    const put = (isFinalised: boolean) => {
      const hasFeature = async (): Promise<boolean> => isFinalised;
      const alertRules = { check: () => undefined, isFinalised: hasFeature, hasOtlpOptions: hasFeature };
      const writer = new ConfigWriter({ authority: new SourceOfTruth(kv), alertRules });
      return writer.put('brokers', 'settings', { [name]: true });
    };
    await expect(put(false)).rejects.toThrow('requires cluster version 11');
    await expect(put(true)).resolves.toBeDefined();
  },
);
