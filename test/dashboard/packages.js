// Loads the npm packages that ./install puts under build/.
import { createRequire } from 'node:module';

export const require = createRequire(new URL('../../build/dashboard/', import.meta.url));
