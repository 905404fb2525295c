/** Exports of earlier releases that have a replacement. */
import { compileGlob as compile } from '@ringwatch/kernel';

/** @deprecated Import `compileGlob` from `@ringwatch/kernel`. */
export const compileGlob = compile;
