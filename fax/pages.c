/* Pages between the TIFF files that spandsp works with and what people have. */
#include "fax.h"

#include <dirent.h>
#include <math.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <tiffio.h>

enum { PAGES_MAX = 200, WIDTH = 1728, SIDE_MAX = 2400, PATH_LENGTH = 4096 };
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

/* A picture as it stands on the fax: upright. */
struct picture {
    unsigned width, height;
    bool is_turned;
    unsigned char rows[SIDE_MAX][SIDE_MAX / 8];
};

static bool read_picture(struct picture *picture, const char *path)
{
    FILE *from = fopen(path, "rb");
    unsigned width = 0, height = 0;
    bool is_whole = from && fscanf(from, "P4 %u %u", &width, &height) == 2 && fgetc(from) != EOF && width > 0 && height > 1
                    && width <= SIDE_MAX && height <= SIDE_MAX;
    for (unsigned y = 0; y < height && is_whole; y++)
        is_whole = fread(picture->rows[y], (width + 7) / 8, 1, from) == 1;
    if (from)
        fclose(from);
    picture->is_turned = width > height;
    picture->width = picture->is_turned ? height : width;
    picture->height = picture->is_turned ? width : height;
    return is_whole;
}

static bool is_black(const struct picture *picture, unsigned x, unsigned y)
{
    if (x >= picture->width || y >= picture->height)
        return false;
    unsigned row = picture->is_turned ? picture->width - 1 - x : y, column = picture->is_turned ? y : x;
    return picture->rows[row][column / 8] & 0x80 >> column % 8;
}

/* A dot of the fax covers `wide` by `high` of the picture's, and is black if one of them is: thin lines stay. */
static bool covers_black(const struct picture *picture, unsigned dot, unsigned line, double wide, double high)
{
    unsigned left = dot * wide, right = (dot + 1) * wide, top = line * high, bottom = (line + 1) * high;
    for (unsigned y = top; y == top || y < bottom; y++)
        for (unsigned x = left; x == left || x < right; x++)
            if (is_black(picture, x, y))
                return true;
    return false;
}

static void begin_page(TIFF *to, unsigned lines, double down)
{
    TIFFSetField(to, TIFFTAG_IMAGEWIDTH, WIDTH);
    TIFFSetField(to, TIFFTAG_IMAGELENGTH, lines);
    TIFFSetField(to, TIFFTAG_BITSPERSAMPLE, 1);
    TIFFSetField(to, TIFFTAG_SAMPLESPERPIXEL, 1);
    TIFFSetField(to, TIFFTAG_COMPRESSION, COMPRESSION_CCITTFAX4);
    TIFFSetField(to, TIFFTAG_PHOTOMETRIC, PHOTOMETRIC_MINISWHITE);
    TIFFSetField(to, TIFFTAG_ROWSPERSTRIP, lines);
    TIFFSetField(to, TIFFTAG_RESOLUTIONUNIT, RESUNIT_INCH);
    TIFFSetField(to, TIFFTAG_XRESOLUTION, ACROSS);
    TIFFSetField(to, TIFFTAG_YRESOLUTION, down);
}

/* As wide as a fax is, in its own proportions. A narrow strip is enlarged three times at most. A line of standard
 * resolution has the black dots of two fine ones. */
static bool add_page(TIFF *fine, TIFF *standard, const char *path)
{
    static struct picture picture;
    if (!read_picture(&picture, path))
        return false;
    double wide = fmax((double)picture.width / WIDTH, 1.0 / 3), high = wide * ACROSS / DOWN;
    unsigned lines = picture.height / high;
    begin_page(fine, lines, DOWN);
    begin_page(standard, (lines + 1) / 2, DOWN / 2);
    unsigned char pair[WIDTH / 8] = { 0 };
    for (unsigned at = 0; at < lines; at++) {
        unsigned char line[WIDTH / 8] = { 0 };
        for (unsigned dot = 0; dot < WIDTH; dot++)
            line[dot / 8] |= covers_black(&picture, dot, at, wide, high) << (7 - dot % 8);
        for (size_t octet = 0; octet < sizeof line; octet++)
            pair[octet] = at % 2 == 0 ? line[octet] : pair[octet] | line[octet];
        bool ends_pair = at % 2 == 1 || at + 1 == lines;
        if (TIFFWriteScanline(fine, line, at, 0) != 1
            || (ends_pair && TIFFWriteScanline(standard, pair, at / 2, 0) != 1))
            return false;
    }
    return TIFFWriteDirectory(fine) == 1 && TIFFWriteDirectory(standard) == 1;
}

int gather(const char *folder, const char *fine, const char *standard)
{
    struct dirent **found;
    int count = scandir(folder, &found, is_page, alphasort), pages = 0;
    TIFF *fine_pages = count > 0 && count <= PAGES_MAX ? TIFFOpen(fine, "w") : NULL;
    TIFF *standard_pages = fine_pages ? TIFFOpen(standard, "w") : NULL;
    for (int i = 0; i < count; i++) {
        char path[PATH_LENGTH];
        snprintf(path, sizeof path, "%s/%s", folder, found[i]->d_name);
        pages += standard_pages && add_page(fine_pages, standard_pages, path);
        free(found[i]);
    }
    if (count >= 0)
        free(found);
    if (fine_pages)
        TIFFClose(fine_pages);
    if (standard_pages)
        TIFFClose(standard_pages);
    return pages == count ? pages : 0;
}
