/** The request body parsers that every HTTP listener has. */
import type { FastifyAdapter, NestFastifyApplication } from '@nestjs/platform-fastify';
import type { FastifyError, FastifyRequest } from 'fastify';
import { Fault } from '@ringwatch/kernel';
import { decodeText, parseJson, type JsonLimits } from '@ringwatch/kernel/text';

const JSON_TYPE = 'application/json';
const FORM_TYPE = 'application/x-www-form-urlencoded';
const source = 'the request body';

/**
 * Refuses a body that was sent as a form or as plain text by mistake, so that it is not misread. The routes
 * below `formPrefix` receive a form as its undecoded text.
 */
export function refuseForms(app: NestFastifyApplication, formPrefix?: string): void {
  for (const type of [FORM_TYPE, 'text/plain']) {
    app.getHttpAdapter().getInstance().removeContentTypeParser(type);
    app.useBodyParser(type, {}, async ({ url, routeOptions }: FastifyRequest, body: Buffer) => {
      if (type === FORM_TYPE && formPrefix !== undefined && (routeOptions.url ?? url).startsWith(formPrefix))
        return decodeText(body, { source, remedy: 'send uncompressed UTF-8' });
      throw new Fault('invalid_argument', `send ${JSON_TYPE}, not ${type}`, {
        reason: 'unsupported_media_type',
      });
    });
  }
}

/**
 * Replaces Fastify's JSON parser, which accepts invalid UTF-8 and does not limit depth or item count. A
 * parser that the app has already registered stays. A route's `config.jsonLimits` replaces the default
 * limits.
 */
export function useJsonParser(app: NestFastifyApplication): void {
  // Not `app.useBodyParser`: Nest logs every exception of an application method as an error.
  const adapter = app.getHttpAdapter() as unknown as FastifyAdapter;
  try {
    adapter.useBodyParser(JSON_TYPE, false, {}, async (request: FastifyRequest, body: Buffer) => {
      const { jsonLimits } = request.routeOptions.config as { readonly jsonLimits?: JsonLimits };
      const text = decodeText(body, { source, remedy: 'send uncompressed UTF-8' });
      return parseJson(text, { source, reason: 'malformed_json', ...(jsonLimits && { limits: jsonLimits }) });
    });
  } catch (error) {
    // `hasContentTypeParser` does not distinguish an app's parser from Fastify's default.
    if ((error as FastifyError).code !== 'FST_ERR_CTP_ALREADY_PRESENT') throw error;
  }
}
