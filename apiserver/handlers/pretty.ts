/**
 * Reports whether to indent JSON: if the query requests it, and for browsers and interactive tools. Source: apiserver
 * negotiate.go isPrettyPrint.
 */
export function isPretty(query: URLSearchParams, userAgent: string | undefined): boolean {
  const asked = query.get('pretty');
  return asked === null ? /^(curl|Wget|Mozilla\/5\.0)/.test(userAgent ?? '') : asked !== 'false' && asked !== '0';
}
