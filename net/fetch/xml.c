/* XML extraction with expat. A DOCTYPE is rejected as soon as it starts, so only the five
 * predefined entities exist. */
#include <expat.h>

#include "core/base/must.h"
#include "net/fetch/extract.h"

/* expat 2.9 deprecates the functions whose result may have only 32 bits. */
#if XML_MAJOR_VERSION * 100 + XML_MINOR_VERSION >= 209
#define CURRENT_LINE   XML_GetCurrentLineNumber64
#define CURRENT_COLUMN XML_GetCurrentColumnNumber64
#else
#define CURRENT_LINE   XML_GetCurrentLineNumber
#define CURRENT_COLUMN XML_GetCurrentColumnNumber
#endif

/* Only an element without children has its text as a value, so text is buffered until the first
 * child or the end tag. */
struct walk {
	struct extractor *extractor;
	XML_Parser parser;
	uint32_t depth;         /* current depth in the document */
	uint32_t skipped_depth; /* open elements that match no path */
	bool leaf;              /* the current element matches a path and has no children so far */
	struct buffer text;
};

/* expat can still invoke callbacks after it has been stopped. */
static bool stop_if_failed(const struct walk *walk)
{
	if (walk->extractor->err != OK)
		XML_StopParser(walk->parser, XML_FALSE);
	return walk->extractor->err != OK;
}

static void on_start_element(void *data, const XML_Char *name, const XML_Char **attributes)
{
	struct walk *walk = data;

	(void)attributes;
	if (walk->leaf)
		extract_value(walk->extractor, BYTES(""));
	if (++walk->depth > FETCH_DEPTH_MAX) /* unlike jansson, expat has no limit of its own */
		extract_fail(walk->extractor, ERR_TOO_BIG,
			     "the response is nested more than %u levels deep", FETCH_DEPTH_MAX);
	if (stop_if_failed(walk))
		return;
	walk->leaf = walk->skipped_depth == 0 && extract_enter(walk->extractor, bytes_str(name));
	walk->skipped_depth += !walk->leaf;
	buffer_clear(&walk->text);
}

static void on_end_element(void *data, const XML_Char *name)
{
	struct walk *walk = data;

	(void)name;
	if (stop_if_failed(walk))
		return;
	walk->depth--;
	if (walk->skipped_depth > 0) {
		walk->skipped_depth--;
		return;
	}
	if (walk->leaf)
		extract_value(walk->extractor, buffer_bytes(&walk->text));
	walk->leaf = false;
	extract_leave(walk->extractor);
}

static void on_character_data(void *data, const XML_Char *text, int len)
{
	struct walk *walk = data;

	if (walk->leaf && buffer_append(&walk->text, bytes_of(text, (size_t)len)) != OK)
		extract_fail(walk->extractor, ERR_TOO_BIG, "a value is longer than %u bytes",
			     FETCH_VALUE_MAX);
}

static void on_doctype(void *data, const XML_Char *name, const XML_Char *system,
		       const XML_Char *public, int internal)
{
	struct walk *walk = data;

	(void)name, (void)system, (void)public, (void)internal;
	extract_fail(walk->extractor, ERR_REFUSED,
		     "the XML response has a DOCTYPE, which is not allowed");
	(void)stop_if_failed(walk);
}

void extract_xml(struct extractor *extractor, struct bytes document)
{
	struct walk walk = {.extractor = extractor, .parser = XML_ParserCreate(NULL)};

	must(walk.parser != NULL);
	must(document.len <= FETCH_BODY_MAX);
	buffer_init(&walk.text, FETCH_VALUE_MAX);
	XML_SetUserData(walk.parser, &walk);
	XML_SetElementHandler(walk.parser, on_start_element, on_end_element);
	XML_SetCharacterDataHandler(walk.parser, on_character_data);
	XML_SetStartDoctypeDeclHandler(walk.parser, on_doctype);
	if (XML_Parse(walk.parser, (const char *)document.data, (int)document.len, XML_TRUE) !=
	    XML_STATUS_OK)
		extract_fail(extractor, ERR_MALFORMED,
			     "the response is not valid XML: line %llu, column %llu",
			     (unsigned long long)CURRENT_LINE(walk.parser),
			     (unsigned long long)CURRENT_COLUMN(walk.parser) + 1);
	XML_ParserFree(walk.parser);
	buffer_fini(&walk.text);
}
