/* Pages between the TIFF files that spandsp works with and what people have. */
#include "fax.h"

#include <dirent.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <tiffio.h>

enum { PAGES_MAX = 200, WIDTH = 1728, PATH_LENGTH = 4096 };
/* Lines of a page at most: a metre and a half. */
enum { LINES_MAX = 12000 };
/* Dots in an inch, of fine resolution. */
static const double ACROSS = 204.0, DOWN = 196.0;

/* ---- PDF: each page is its fax code as it came (ITU-T T.6), so that nothing is coded again ---- */

static void object(FILE *pdf, long *places, int number)
{
    places[number] = ftell(pdf);
    fprintf(pdf, "%d 0 obj\n", number);
}

int write_pdf(const char *from, const char *to)
{
    TIFF *pages = TIFFOpen(from, "r");
    FILE *pdf = pages ? fopen(to, "wb") : NULL;
    if (!pdf) {
        if (pages)
            TIFFClose(pages);
        return 0;
    }
    static long places[3 + 3 * PAGES_MAX];
    int count = 0, next = 3;
    fputs("%PDF-1.4\n", pdf);
    do {
        uint32_t width = 0, lines = 0;
        float across = 0, down = 0;
        uint16_t compression = 0, fill = FILLORDER_MSB2LSB;
        TIFFGetField(pages, TIFFTAG_IMAGEWIDTH, &width);
        TIFFGetField(pages, TIFFTAG_IMAGELENGTH, &lines);
        TIFFGetField(pages, TIFFTAG_XRESOLUTION, &across);
        TIFFGetField(pages, TIFFTAG_YRESOLUTION, &down);
        TIFFGetField(pages, TIFFTAG_COMPRESSION, &compression);
        TIFFGetFieldDefaulted(pages, TIFFTAG_FILLORDER, &fill);
        tmsize_t size = TIFFRawStripSize(pages, 0);
        if (compression != COMPRESSION_CCITTFAX4 || TIFFNumberOfStrips(pages) != 1 || width == 0 || lines == 0 || lines > LINES_MAX || size <= 0)
            continue;
        unsigned char *code = malloc((size_t)size);
        if (!code || TIFFReadRawStrip(pages, 0, code, size) != size) {
            free(code);
            continue;
        }
        if (fill == FILLORDER_LSB2MSB)
            TIFFReverseBits(code, size);
        double wide = width * 72.0 / (across > 0 ? across : ACROSS), high = lines * 72.0 / (down > 0 ? down : DOWN);
        char drawn[96];
        int length = snprintf(drawn, sizeof drawn, "%.2f 0 0 %.2f 0 0 cm /F Do", wide, high);
        object(pdf, places, next);
        fprintf(pdf, "<</Type/Page/Parent 2 0 R/MediaBox[0 0 %.2f %.2f]/Contents %d 0 R/Resources<</XObject<</F %d 0 R>>>>>>\nendobj\n",
                wide, high, next + 1, next + 2);
        object(pdf, places, next + 1);
        fprintf(pdf, "<</Length %d>>\nstream\n%s\nendstream\nendobj\n", length, drawn);
        object(pdf, places, next + 2);
        fprintf(pdf, "<</Type/XObject/Subtype/Image/Width %u/Height %u/ColorSpace/DeviceGray/BitsPerComponent 1/Filter/CCITTFaxDecode"
                     "/DecodeParms<</K -1/Columns %u/Rows %u>>/Length %ld>>\nstream\n", width, lines, width, lines, (long)size);
        fwrite(code, 1, (size_t)size, pdf);
        fputs("\nendstream\nendobj\n", pdf);
        free(code);
        next += 3;
        count++;
    } while (count < PAGES_MAX && TIFFReadDirectory(pages));
    TIFFClose(pages);
    object(pdf, places, 1);
    fputs("<</Type/Catalog/Pages 2 0 R>>\nendobj\n", pdf);
    object(pdf, places, 2);
    fprintf(pdf, "<</Type/Pages/Count %d/Kids[", count);
    for (int page = 0; page < count; page++)
        fprintf(pdf, "%d 0 R ", 3 + 3 * page);
    fputs("]>>\nendobj\n", pdf);
    long table = ftell(pdf);
    fprintf(pdf, "xref\n0 %d\n0000000000 65535 f \n", next);
    for (int number = 1; number < next; number++)
        fprintf(pdf, "%010ld 00000 n \n", places[number]);
    fprintf(pdf, "trailer\n<</Size %d/Root 1 0 R>>\nstartxref\n%ld\n%%%%EOF\n", next, table);
    return fclose(pdf) == 0 ? count : 0;
}

/* ---- pages to send: black and white pictures (PBM) as programs for documents make them ---- */

static int is_page(const struct dirent *entry)
{
    const char *end = strrchr(entry->d_name, '.');
    return strncmp(entry->d_name, "page-", 5) == 0 && end && strcmp(end, ".pbm") == 0;
}

static bool add_page(TIFF *to, const char *path)
{
    FILE *from = fopen(path, "rb");
    unsigned width = 0, lines = 0;
    bool is_whole = from && fscanf(from, "P4 %u %u", &width, &lines) == 2 && fgetc(from) != EOF && width == WIDTH && lines > 0 && lines <= LINES_MAX;
    if (is_whole) {
        TIFFSetField(to, TIFFTAG_IMAGEWIDTH, width);
        TIFFSetField(to, TIFFTAG_IMAGELENGTH, lines);
        TIFFSetField(to, TIFFTAG_BITSPERSAMPLE, 1);
        TIFFSetField(to, TIFFTAG_SAMPLESPERPIXEL, 1);
        TIFFSetField(to, TIFFTAG_COMPRESSION, COMPRESSION_CCITTFAX4);
        TIFFSetField(to, TIFFTAG_PHOTOMETRIC, PHOTOMETRIC_MINISWHITE);
        TIFFSetField(to, TIFFTAG_ROWSPERSTRIP, lines);
        TIFFSetField(to, TIFFTAG_RESOLUTIONUNIT, RESUNIT_INCH);
        TIFFSetField(to, TIFFTAG_XRESOLUTION, ACROSS);
        TIFFSetField(to, TIFFTAG_YRESOLUTION, DOWN);
        unsigned char line[WIDTH / 8];
        for (unsigned at = 0; at < lines && is_whole; at++)
            is_whole = fread(line, 1, sizeof line, from) == sizeof line && TIFFWriteScanline(to, line, at, 0) == 1;
        is_whole = is_whole && TIFFWriteDirectory(to) == 1;
    }
    if (from)
        fclose(from);
    return is_whole;
}

int gather(const char *folder, const char *to)
{
    struct dirent **found;
    int count = scandir(folder, &found, is_page, alphasort), pages = 0;
    TIFF *tiff = count > 0 && count <= PAGES_MAX ? TIFFOpen(to, "w") : NULL;
    for (int i = 0; i < count; i++) {
        char path[PATH_LENGTH];
        snprintf(path, sizeof path, "%s/%s", folder, found[i]->d_name);
        pages += tiff && add_page(tiff, path);
        free(found[i]);
    }
    if (count >= 0)
        free(found);
    if (tiff)
        TIFFClose(tiff);
    return pages == count ? pages : 0;
}
