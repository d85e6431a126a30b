/* XML by way of expat. A document type is refused where it begins, so there are no entities but the five that XML has. */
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

/* An element's text is its value only if no element stands in it, which is known at the first one, or at its end. */
struct walk {
	struct gather *g;
	XML_Parser parser;
	uint32_t depth;  /* of the document */
	uint32_t passed; /* levels below the last that was entered */
	bool leaf;       /* the element entered last is open, without children so far */
	struct buffer text;
};

/* After the first error expat may still tell of an end or two. */
static bool is_over(const struct walk *w)
{
	if (w->g->err != OK)
		XML_StopParser(w->parser, XML_FALSE);
	return w->g->err != OK;
}

static void begins(void *data, const XML_Char *name, const XML_Char **attributes)
{
	struct walk *w = data;

	(void)attributes;
	if (w->leaf)
		gather_value(w->g, BYTES(""));
	(void)gather_goes_on(w->g, ++w->depth);
	if (is_over(w))
		return;
	w->leaf = w->passed == 0 && gather_enter(w->g, bytes_str(name));
	w->passed += !w->leaf;
	buffer_clear(&w->text);
}

static void ends(void *data, const XML_Char *name)
{
	struct walk *w = data;

	(void)name;
	if (is_over(w))
		return;
	w->depth--;
	if (w->passed > 0) {
		w->passed--;
		return;
	}
	if (w->leaf)
		gather_value(w->g, buffer_bytes(&w->text));
	w->leaf = false;
	gather_leave(w->g);
}

static void speaks(void *data, const XML_Char *text, int len)
{
	struct walk *w = data;

	if (w->leaf && buffer_add(&w->text, bytes_of(text, (size_t)len)) != OK)
		gather_refuse(w->g, ERR_TOO_BIG, "a value is longer than %u bytes",
			      FETCH_VALUE_MAX);
}

static void declares(void *data, const XML_Char *name, const XML_Char *system,
		     const XML_Char *public, int internal)
{
	struct walk *w = data;

	(void)name, (void)system, (void)public, (void)internal;
	gather_refuse(w->g, ERR_REFUSED, "the answer is XML with a document type");
	(void)is_over(w);
}

void gather_xml(struct gather *g, struct bytes document)
{
	struct walk w = {.g = g, .parser = XML_ParserCreate(NULL)};

	must(w.parser != NULL);
	must(document.len <= FETCH_BODY_MAX);
	buffer_init(&w.text, FETCH_VALUE_MAX);
	XML_SetUserData(w.parser, &w);
	XML_SetElementHandler(w.parser, begins, ends);
	XML_SetCharacterDataHandler(w.parser, speaks);
	XML_SetStartDoctypeDeclHandler(w.parser, declares);
	if (XML_Parse(w.parser, (const char *)document.at, (int)document.len, XML_TRUE) !=
	    XML_STATUS_OK)
		gather_refuse(g, ERR_MALFORMED, "the answer is no XML: line %llu, column %llu",
			      (unsigned long long)CURRENT_LINE(w.parser),
			      (unsigned long long)CURRENT_COLUMN(w.parser) + 1);
	XML_ParserFree(w.parser);
	buffer_fini(&w.text);
}
