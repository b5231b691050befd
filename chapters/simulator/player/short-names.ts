/**
 * Recipes put a random id before the names of their nodes, which would fill a picture.
 * @returns the text with `/locks/_c_…-lock-0000000001` in place of a whole one
 */
export function abbreviateProtectedNames(text: string): string {
  return text.replaceAll(/_c_[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}-/g, '_c_…-');
}
