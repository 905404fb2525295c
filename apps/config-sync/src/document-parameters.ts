/** The path, query and header parameters of the document routes. */
import { z } from 'zod';
import { family, key, version } from './rest-schemas.ts';

export const familyPath = z.object({ family });
export const keyPath = z.object({ key });
export const documentPath = z.object({ family, key });

const ifMatch = z.string().optional().meta({ description: 'Write only if the version is "epoch-index"' });
const ifNoneMatch = z
  .literal('*')
  .optional()
  .meta({ description: 'Write only if the document does not exist' });
export const writeConditions = z.object({ 'if-match': ifMatch, 'if-none-match': ifNoneMatch });
export const etagHeader = z.object({ etag: version });

const dryRun = z.boolean().optional().meta({ description: 'Validate the request without writing anything' });
export const reason = z
  .string()
  .optional()
  .meta({ description: 'Recorded in the history; at most 1,000 characters' });
const allowBroken = z
  .boolean()
  .optional()
  .meta({ description: 'Store the rule even if its expression or a template is invalid' });

export const writeQuery = z.object({ dryRun, reason });
export const ruleQuery = writeQuery.extend({ allowBroken });
/** Every family accepts `allowBroken`, although it affects only alert rules. */
export const putQuery = z.object({ dryRun, allowBroken, reason });
export const rollbackQuery = z.object({ dryRun, allowBroken });
